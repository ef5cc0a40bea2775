using System.IO.Pipelines;
using Praetor.Api.Http;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Connections;

/// <summary>The stop of a server that has connections.</summary>
public class StopTests
{
    private const string Held = "GET /v1/probe/ HTTP/1.1\r\nHost: a\r\n\r\n";

    /// <summary>Preface, empty settings, and the same request as one frame with literals of HPACK (RFC 9113 4.1, RFC 7541 6.2.2).</summary>
    private const string HeldOfHttp2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0"
        + "\0\0\u0011\u0001\u0005\0\0\0\u0001\u0082\u0087\u0004\u000a/v1/probe/\u0001\u0001a";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static TheoryData<string> Kinds => EveryListener.Each;

    public static TheoryData<string, string> Protocols()
    {
        var rows = new TheoryData<string, string> { { "tls", "h2" }, { "runtime tls", "h2" } };
        foreach (string kind in EveryListener.Kinds)
            rows.Add(kind, "http/1.1");
        return rows;
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task An_idle_connection_is_closed(string kind, string protocol)
    {
        _released.SetResult();
        await using EveryListener listeners = await EveryListener.StartAsync(HoldAsync);
        using RawConnection connection = await BeginAsync(listeners, kind, protocol);
        await connection.ReadUntilAsync("released");

        await listeners.StopAsync(CancellationToken.None).WaitAsync(s_patience);

        Assert.False((await connection.ReadRestAsync()).IsReset);
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task A_running_request_is_answered_first(string kind, string protocol)
    {
        await using EveryListener listeners = await EveryListener.StartAsync(HoldAsync);
        using RawConnection connection = await BeginAsync(listeners, kind, protocol);

        Task stopped = listeners.StopAsync(CancellationToken.None);
        Assert.False(stopped.IsCompleted);
        _released.SetResult();

        string text = (await connection.ReadRestAsync()).Text;
        Assert.Contains("released", text, StringComparison.Ordinal);
        Assert.Equal(protocol != "h2", text.Contains("Connection: close", StringComparison.Ordinal));
        connection.Dispose();
        await stopped.WaitAsync(s_patience);
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task A_request_that_outlasts_the_limit_is_cancelled(string kind, string protocol)
    {
        var cancelled = new TaskCompletionSource();
        await using EveryListener listeners = await EveryListener.StartAsync(async request =>
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await HoldAsync(request));
            cancelled.SetResult();
        });
        using RawConnection connection = await BeginAsync(listeners, kind, protocol);

        await listeners.StopAsync(new CancellationToken(canceled: true)).WaitAsync(s_patience);

        await cancelled.Task.WaitAsync(s_patience);
        Assert.DoesNotContain("200 OK", (await connection.ReadRestAsync()).Text, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_stream_to_a_client_that_reads_nothing_ends_at_the_limit(string kind)
    {
        await using EveryListener listeners = await EveryListener.StartAsync(async request =>
        {
            request.StartStream(200);
            byte[] piece = new byte[64 * 1024];
            for (bool isGone = false; !isGone;)
            {
                ValueTask<FlushResult> writing = request.BodyWriter.WriteAsync(piece);
                if (!writing.IsCompleted)
                    _begun.TrySetResult();
                isGone = (await writing).IsCompleted;
            }

            _released.SetResult();
        });
        using RawConnection connection = await BeginAsync(listeners, kind, "http/1.1");

        await listeners.StopAsync(new CancellationToken(canceled: true)).WaitAsync(s_patience);

        await _released.Task.WaitAsync(s_patience);
    }

    private async Task<RawConnection> BeginAsync(EveryListener listeners, string kind, string protocol)
    {
        RawConnection connection = await listeners.ConnectAsync(kind, protocol);
        await connection.SendAsync(protocol == "h2" ? HeldOfHttp2 : Held);
        await _begun.Task.WaitAsync(s_patience);
        return connection;
    }

    private async ValueTask HoldAsync(ApiRequest request)
    {
        _begun.SetResult();
        await _released.Task.WaitAsync(request.Aborted);
        await request.RespondTextAsync(200, "released");
    }
}
