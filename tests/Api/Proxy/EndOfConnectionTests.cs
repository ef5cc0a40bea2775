using Praetor.Api.Proxy.Http2;

namespace Praetor.Tests.Proxy;

/// <summary>An instance of HTTP/2 closes its connection while the caller has not ended its request.</summary>
public sealed class EndOfConnectionTests : ProxyTest
{
    private const string HalfAnUpload = "POST / HTTP/1.1\r\nHost: db\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nfirst\r\n";
    private const string Settings = "\0\0\0\u0004\0\0\0\0\0";
    private const string GoAway = "\0\0\u0008\u0007\0\0\0\0\0" + "\0\0\0\u0001\0\0\0\0";
    private const string Head = "\0\0\u0001\u0001\u0004\0\0\0\u0001\u0088";
    private const string Data = "\0\0\u0005\0\0\0\0\0\u0001whole";
    private const string Trailers = "\0\0\u000f\u0001\u0005\0\0\0\u0001\0\u000bgrpc-status\u00010";
    private const string Reset = "\0\0\u0004\u0003\0\0\0\0\u0001\0\0\0\0";

    [Theory]
    [InlineData(Reset)]
    [InlineData("")]
    public async Task A_response_that_has_arrived_whole_is_delivered(string last)
    {
        await StartAsync("grpc");

        for (int call = 0; call < 40; call++)
        {
            using Wire caller = await CallAndCloseAsync(Head + Data + Trailers + last);
            Assert.Contains("whole", await caller.ReadAsync("\r\n0\r\n"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_response_that_is_cut_does_not_look_whole()
    {
        await StartAsync("grpc");

        using Wire caller = await CallAndCloseAsync(Head + Data);

        Assert.DoesNotContain("\r\n0\r\n", await caller.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Head + Data + Trailers, Reset)]
    [InlineData(Head + Data, "")]
    [InlineData(Head + Trailers + "\0\0\u0005\0\0\0\0\0\u0003who", "")]
    public void Only_ended_responses_get_a_reset_and_never_amid_a_frame(string frames, string resets)
    {
        var streams = new AnsweredStreams();

        foreach (char each in frames)
            streams.Read([(byte)each]);

        Assert.Equal(resets, System.Text.Encoding.Latin1.GetString(streams.Resets()));
    }

    private async Task<Wire> CallAndCloseAsync(string frames)
    {
        Wire caller = await ConnectAsync(Web.Db, HalfAnUpload);
        using Wire served = await App.AcceptAsync();
        await served.ReadAsync("first");
        await served.SendAsync(Settings + GoAway + frames);
        return caller;
    }
}
