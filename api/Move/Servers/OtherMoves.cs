using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State.Move;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Move.Servers;

/// <summary>How far a datacenter has come.</summary>
/// <param name="Move">Its move, without the token.</param>
/// <param name="IsComplete">True if its hosts have carried that revision out.</param>
internal sealed record Progress(MoveState Move, bool IsComplete)
{
    public static Progress Decode(byte[] bytes)
    {
        var from = new FieldReader(bytes);
        return new Progress(MoveState.Read(ref from), from.Bool());
    }

    public byte[] Encode() => FieldWriter.ToBytes(to =>
    {
        (Move with { Token = "" }).Write(to);
        to.Bool(IsComplete);
    });
}

/// <summary>Asks the other datacenters of a federation about their moves. Thread-safe.</summary>
internal sealed class OtherMoves(Federation federation, TimeProvider time)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns their names.</summary>
    public static string[] NamesIn(MoveState move) =>
        [.. move.Servers.Select(static each => each.Datacenter).Where(static name => name.Length > 0).Distinct()];

    /// <summary>Sends a request. Without an answer it returns status 500.</summary>
    public async Task<MoveAnswer> AskAsync(string datacenter, MoveRequest request, CancellationToken cancellation)
    {
        using var timer = time.Deadline(request.Limit);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            return MoveAnswer.Decode(await federation
                .AskAsync(datacenter, ServerMethod.MoveControl, request.Encode(), request.IsRead, TimeSpan.Zero, request.Limit, limit.Token)
                .ConfigureAwait(false));
        }
        catch (Exception silent) when (silent is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return MoveAnswer.Error(500, silent is IOException ? silent.Message : "no server answers at the extra port");
        }
    }

    /// <summary>Returns the progress of one; null if it has not started, or does not answer.</summary>
    public async Task<Progress?> ProgressAsync(string datacenter, CancellationToken cancellation) =>
        await AskAsync(datacenter, new MoveRequest(MoveVerb.Progress), cancellation).ConfigureAwait(false) is { Status: 200 } answer
            ? Progress.Decode(answer.Body)
            : null;

    /// <summary>Tells each progress of one, until cancelled.</summary>
    public async Task WatchAsync(string datacenter, Action<Progress> seen, CancellationToken cancellation)
    {
        for (; ; await time.Delay(s_pause, cancellation).ConfigureAwait(false))
        {
            if (await ProgressAsync(datacenter, cancellation).ConfigureAwait(false) is { } progress)
                seen(progress);
        }
    }
}
