using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Peering;
using Praetor.Tests.Support;
using Praetor.Transport.Peering;

namespace Praetor.Tests.Host.Peering;

/// <summary>A program that speaks the protocol of peers as it likes, on the real port (datacenters 6.3).</summary>
public sealed class HostilePeerTests(PeeredClusters both) : IClassFixture<PeeredClusters>
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(PeeringMessage.Open, "", "invalid peering stream secret")]
    [InlineData(PeeringMessage.Open, null, "invalid peering stream secret")]
    [InlineData(PeeringMessage.Exchange, "guess", "invalid peering establishment secret")]
    [InlineData(PeeringMessage.Terminated, null, "a connection must begin with a secret")]
    public async Task Without_the_right_secret_nothing_changes(PeeringMessage kind, string? secret, string refusal)
    {
        PeeringToken token = PeeringToken.Decode(await both.East.TokenAsync("guessed"));
        string before = (await both.East.GetAsync("/v1/peering/guessed")).Body;
        await using IPeeringConnection connection = await GreetAsync(token, kind, secret ?? token.Secret);

        Assert.Equal(refusal, await AnswerAsync(connection, PeeringMessage.Refused));
        Assert.Equal(before, (await both.East.GetAsync("/v1/peering/guessed")).Body);
    }

    [Theory]
    [InlineData("services", PeeringMessage.Services, 100, "the peer sent invalid data")]
    [InlineData("facts", PeeringMessage.Facts, 100, "the peer sent invalid data")]
    [InlineData("digests", PeeringMessage.Digests, 100, "the peer sent invalid data")]
    [InlineData("unknown", (PeeringMessage)99, 0, "unexpected message 99")]
    [InlineData("long", PeeringMessage.Services, ImportRules.MaxMessageBytes + 1, "is longer than the limit")]
    public async Task Garbage_ends_the_stream_and_the_status_says_why(string name, PeeringMessage kind, int length, string reason)
    {
        PeeringToken token = await ExchangedAsync(name);
        await using IPeeringConnection stream = await GreetAsync(token, PeeringMessage.Open, token.Secret);
        await Task.WhenAny(stream.SendAsync(kind, Enumerable.Repeat(byte.MaxValue, length).ToArray(), Cancelled));

        await both.East.UntilStateAsync(name, "FAILING");
        Assert.Contains(reason, (await both.East.GetAsync($"/v1/peering/{name}")).Body);
    }

    [Fact]
    public async Task A_peering_has_one_stream()
    {
        PeeringToken token = await ExchangedAsync("double");
        await using IPeeringConnection first = await GreetAsync(token, PeeringMessage.Open, token.Secret);
        await AnswerAsync(first, PeeringMessage.Accepted);
        await using IPeeringConnection second = await GreetAsync(token, PeeringMessage.Open, token.Secret);

        Assert.StartsWith("there is an active stream for the given PeerID", await AnswerAsync(second, PeeringMessage.Refused));
    }

    [Fact]
    public async Task A_new_token_takes_the_peering_from_the_holder_of_the_old_secret()
    {
        PeeringToken stolen = await ExchangedAsync("stolen");
        await using IPeeringConnection thief = await GreetAsync(stolen, PeeringMessage.Open, stolen.Secret);
        await AnswerAsync(thief, PeeringMessage.Accepted);

        await both.West.DialAsync(both.East, "stolen");
        await using IPeeringConnection again = await GreetAsync(stolen, PeeringMessage.Open, stolen.Secret);
        Assert.Equal("invalid peering stream secret", await AnswerAsync(again, PeeringMessage.Refused));
    }

    [Fact]
    public async Task A_silent_connection_ends()
    {
        var time = new ManualTime();
        await using var connection = new PeeringConnection(new System.IO.Pipelines.Pipe().Reader.AsStream(), time);
        Task<ReceivedMessage> waiting = connection.ReceiveAsync(100, Cancelled);
        time.Advance(PeeringConnection.Silence);

        Assert.Equal("heartbeat timeout", (await Assert.ThrowsAsync<IOException>(() => waiting)).Message);
    }

    private static async Task<IPeeringConnection> GreetAsync(PeeringToken token, PeeringMessage kind, string secret)
    {
        IPeeringConnection connection = await new PeeringDialer(TimeProvider.System).DialAsync(token.Acceptor.Addresses[0], token.Acceptor.ServerName, token.Acceptor.Roots, Cancelled);
        await connection.SendAsync(kind, FieldWriter.ToBytes(to => to.TextList([token.PeerId, secret])), Cancelled);
        return connection;
    }

    private static async Task<string> AnswerAsync(IPeeringConnection connection, PeeringMessage expected)
    {
        ReceivedMessage answer = await connection.ReceiveAsync(4096, Cancelled);
        Assert.Equal(expected, answer.Kind);
        return Encoding.UTF8.GetString(answer.Body);
    }

    /// <summary>Returns a token with the secret for streams.</summary>
    private async Task<PeeringToken> ExchangedAsync(string name)
    {
        PeeringToken token = PeeringToken.Decode(await both.East.TokenAsync(name));
        await using IPeeringConnection connection = await GreetAsync(token, PeeringMessage.Exchange, token.Secret);
        return token with { Secret = await AnswerAsync(connection, PeeringMessage.Accepted) };
    }
}
