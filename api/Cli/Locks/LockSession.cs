using System.Text;
using Praetor.Api.Client;
using Praetor.Core.Background;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Locks;

/// <summary>A session that this process keeps alive until it is disposed of (http-core 7.5).</summary>
internal sealed class LockSession : IAsyncDisposable
{
    private static readonly TimeSpan s_timeToLive = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private readonly ConsulClient _client;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _lost;
    private readonly Duties _duties;
    private CancellationTokenSource? _finishing;

    private LockSession(ConsulClient client, TimeProvider time, string id)
    {
        _duties = new Duties(time);
        (_client, _time, Id) = (client, time, id);
        // A timer of its own, because a call to a frozen agent never fails, while the servers give the lock to another client.
        _lost = time.Deadline(s_timeToLive);
        _duties.Track("session renewal", RenewAsync());
    }

    /// <summary>Its id.</summary>
    public string Id { get; }

    /// <summary>Cancelled when it is no longer there, or may be.</summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>Creates one, on the agent's own node unless another is named.</summary>
    /// <returns>The session, or why there is none.</returns>
    public static async Task<(LockSession? Session, string? Error)> CreateAsync(
        ConsulClient client, TimeProvider time, string name, string behavior, CancellationToken cancellation, string node = "")
    {
        var body = CompactJson.ObjectBytesOf(json =>
        {
            json.Member("Name"u8, name);
            json.MemberIfNotEmpty("Node"u8, node);
            json.Member("TTL"u8, "15s");
            json.Member("Behavior"u8, behavior);
        });
        var answer = await client.PutAsync(new ApiQuery("/v1/session/create"), body, cancellation).ConfigureAwait(false);
        using var json = answer.ReadJson(out _);
        return json is null ? (null, $"failed to create session: {answer.Error ?? "the agent's answer is not JSON"}") : (new LockSession(client, time, json.RootElement.Text("ID")), null);
    }

    /// <summary>
    /// Runs one of the last steps of a command, and returns its error. Interrupts do not end these steps, so together they get one time to live: a frozen agent never answers.
    /// </summary>
    public async Task<string?> FinishAsync(Func<CancellationToken, Task<string?>> step)
    {
        _finishing ??= _time.Deadline(s_timeToLive);
        try
        {
            return await step(_finishing.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_finishing.IsCancellationRequested)
        {
            return "the agent does not answer";
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _duties.DisposeAsync().ConfigureAwait(false);
        await FinishAsync(async limit => (await _client.PutAsync(new ApiQuery($"/v1/session/destroy/{Id}"), Encoding.UTF8.GetBytes(""), limit).ConfigureAwait(false)).Error).ConfigureAwait(false);
        _finishing?.Dispose();
        _lost.Dispose();
    }

    private async Task RenewAsync()
    {
        var renewedAt = _time.GetTimestamp();
        var pause = s_timeToLive / 2;
        while (true)
        {
            await _time.Delay(pause, _duties.Stopping).ConfigureAwait(false);
            var began = _time.GetTimestamp();
            var answer = await _client.PutAsync(new ApiQuery($"/v1/session/renew/{Id}"), Encoding.UTF8.GetBytes(""), _duties.Stopping)
                .ConfigureAwait(false);
            if (answer.Error is null)
                renewedAt = began;
            var left = s_timeToLive - _time.GetElapsedTime(renewedAt);
            if (answer.IsNotFound || left <= TimeSpan.Zero)
                break;
            _lost.SetDeadline(left);
            pause = answer.Error is null ? s_timeToLive / 2 : s_retryPause;
        }

        await _lost.CancelAsync().ConfigureAwait(false);
    }
}
