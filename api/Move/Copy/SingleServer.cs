using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Config;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Move.Copy;

/// <summary>
/// Makes the last snapshot of a server that must be killed first, by a replay of its log. A replay drops an entry that fails, and says
/// nothing. So a snapshot in the hold leaves it few entries, and the first of these is a witness that the result must show.
/// Call one method at a time. Each throws <see cref="IOException"/> with what to do.
/// </summary>
internal sealed class SingleServer(string program, AgentConfig config, ConsulApi consul, TimeProvider time)
{
    /// <summary>Adds a proxy, which takes a virtual IP, and a key, and removes both. Only the tombstone of the key remains.</summary>
    private static readonly Sample s_witness = new("a transaction", "txn", """
        [{"Node": {"Verb": "set", "Node": {"Node": "MARK", "Address": "192.0.2.1"}}},
         {"Service": {"Verb": "set", "Node": "MARK", "Service": {"ID": "MARK-proxy", "Service": "MARK", "Kind": "connect-proxy", "Port": 1,
            "Weights": {"Passing": 1}, "Proxy": {"DestinationServiceName": "MARK"}}}},
         {"Node": {"Verb": "delete", "Node": {"Node": "MARK"}}},
         {"KV": {"Verb": "set", "Key": "MARK"}}, {"KV": {"Verb": "delete", "Key": "MARK"}}]
        """);

    private static readonly Sample[] s_samples =
    [
        new("a key", "kv/trial", "MARK"),
        new("a token", "acl/token", """{"Description": "MARK"}"""),
        new("an instance", "catalog/register",
            """{"Node": "trial", "Address": "192.0.2.1", "Service": {"Service": "MARK", "Port": 1, "Connect": {"Native": true}}}"""),
        new("a config entry", "config", """{"Kind": "service-defaults", "Name": "MARK"}"""),
        s_witness,
    ];

    private static readonly TimeSpan s_trialLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private ReadOnlyMemory<byte> _self;
    private Mark? _witness;

    /// <summary>Lets the program run an empty server, writes to that, kills it, and replays its log. The real one is only read.</summary>
    public Task TryAsync(string token, CancellationToken cancellation) => WithScratchAsync(async scratch =>
    {
        using var timer = time.Deadline(s_trialLimit);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            scratch.DemandRoom();
            scratch.AnswerWith(await SelfAsync(token, limit.Token).ConfigureAwait(false));
            List<Mark> marks = [];
            await scratch.ServeAsync(async (trial, ended) =>
            {
                string root = await BootstrapAsync(trial, ended).ConfigureAwait(false);
                foreach (Sample sample in s_samples)
                    marks.Add(await WriteAsync(trial, root, sample, ended).ConfigureAwait(false));
            }, limit.Token).ConfigureAwait(false);
            string snapshot = await scratch.ReplayAsync(limit.Token).ConfigureAwait(false);
            marks.ForEach(mark => DemandMark(mark, snapshot));
        }
        catch (Exception late) when (late is IOException or OperationCanceledException && timer.IsCancellationRequested)
        {
            throw new IOException($"{program} hangs in a trial with an empty state", late);
        }
    });

    /// <summary>Call it in the hold, just before the kill. Consul keeps the snapshot, and the replay begins there.</summary>
    public async Task PrepareAsync(string token, CancellationToken cancellation)
    {
        _self = await SelfAsync(token, cancellation).ConfigureAwait(false);
        await consul.SaveAsync(token, isStale: false, Stream.Null, cancellation).ConfigureAwait(false);
        _witness = await WriteAsync(consul, token, s_witness, cancellation).ConfigureAwait(false);
    }

    /// <summary>Writes an archive with all that the killed server has logged. Its files are only read. It has no time limit.</summary>
    public Task SaveAsync(Stream archive, CancellationToken cancellation) => WithScratchAsync(async scratch =>
    {
        Task Blocking(Action work) => Task.Factory.StartNew(work, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        Mark witness = Interlocked.Exchange(ref _witness, null) ?? throw new IOException("no witness was written before the kill");
        await Blocking(scratch.CopyLog).ConfigureAwait(false);
        scratch.AnswerWith(_self);
        string snapshot = await scratch.ReplayAsync(cancellation).ConfigureAwait(false);
        await Blocking(() => DemandMark(witness, snapshot)).ConfigureAwait(false);
        await Blocking(() => SnapshotArchive.Pack(snapshot, archive, time.GetUtcNow())).ConfigureAwait(false);
    });

    private static void DemandMark(Mark mark, string snapshot)
    {
        using FileStream state = File.OpenRead(Path.Join(snapshot, "state.bin"));
        for (byte[] piece = new byte[64 * 1024]; ; state.Position -= mark.Text.Length)
        {
            int length = state.ReadAtLeast(piece, piece.Length, throwOnEndOfStream: false);
            if (piece.AsSpan(0, length).IndexOf(mark.Text) >= 0)
                return;
            if (length < piece.Length)
                throw new IOException($"the replay has lost {mark.Kind}");
        }
    }

    private static async Task<Mark> WriteAsync(ConsulApi server, string token, Sample sample, CancellationToken cancellation)
    {
        string mark = $"praetor-move-{Guid.NewGuid():N}";
        byte[] body = Encoding.UTF8.GetBytes(sample.Body.Replace("MARK", mark, StringComparison.Ordinal));
        await DemandAsync(server, new("PUT", $"/v1/{sample.Route}") { Token = token, Body = body }, cancellation).ConfigureAwait(false);
        return new Mark(sample.Kind, Encoding.UTF8.GetBytes(mark));
    }

    private static async Task<ReadOnlyMemory<byte>> DemandAsync(ConsulApi server, DatacenterRequest request, CancellationToken cancellation)
    {
        DatacenterAnswer answer = await server.AskAsync(request, cancellation).ConfigureAwait(false);
        return answer.Status == 200 ? answer.Body : throw new IOException(
            $"Consul answers {request} with {answer.Status}: {answer.Text.Trim()}. A single server needs a management token");
    }

    private Task<ReadOnlyMemory<byte>> SelfAsync(string token, CancellationToken cancellation) =>
        DemandAsync(consul, new("GET", "/v1/agent/self") { Token = token }, cancellation);

    /// <summary>Waits until a new server leads, and returns its first token.</summary>
    private async Task<string> BootstrapAsync(ConsulApi trial, CancellationToken cancellation)
    {
        for (string? root = null; ; await time.Delay(s_pause, cancellation).ConfigureAwait(false))
        {
            try
            {
                root ??= SecretOf(await DemandAsync(trial, new("PUT", "/v1/acl/bootstrap"), cancellation).ConfigureAwait(false));
                await trial.ConfirmLeaderAsync(root, cancellation).ConfigureAwait(false);
                return root;
            }
            catch (Exception early) when (early is IOException or PermissionDeniedException)
            {
                // It is still starting.
            }
        }

        static string SecretOf(ReadOnlyMemory<byte> token) => JsonElement.Parse(token.Span).Text("SecretID");
    }

    private async Task WithScratchAsync(Func<ScratchConsul, Task> work)
    {
        try
        {
            await using var scratch = new ScratchConsul(program, config, time);
            await work(scratch).ConfigureAwait(false);
        }
        catch (Exception cause)
            when (cause is IOException or ChildStartException or UnauthorizedAccessException or SocketException or JsonException)
        {
            throw new IOException($"the log of the single server cannot be replayed: {cause.Message}. "
                + "Mend that, or add two servers to Consul: three need no replay", cause);
        }
    }

    /// <summary>A write that leaves the text in the place of MARK in a snapshot.</summary>
    private sealed record Sample(string Kind, string Route, string Body);

    private sealed record Mark(string Kind, byte[] Text);
}
