using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Views;
using Praetor.Api.Http.Watch;
using Praetor.Runtime.Routing;
using Praetor.Tests.Support;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Http.Views;

/// <summary>A server's stream that continues a client's (views 6).</summary>
public sealed class RelayedEventsTests
{
    private const string Retry = "retry: 1000\n\n";
    private const string State = "id: 7\nevent: state\ndata: [\ndata:     \"a line beyond the start of an event\"\ndata: ]\n\n";
    private const string Comment = ": nothing new\n\n";
    private const string Change = "id: 9\nevent: change\ndata: []\n\n";

    private TestExchange? _client;
    private int _goneServers;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(13)]
    [InlineData(1000)]
    public async Task Events_pass_whole_wherever_the_pieces_end(int pieceBytes)
    {
        var asked = new List<(long, bool)>();

        (string sent, RelayedEvents relay) = await RelayAsync(pieceBytes, isResync: true, (index, isIdle) =>
        {
            asked.Add((index, isIdle));
            return false;
        });

        Assert.Equal(Retry + State.Replace("state", "resync", StringComparison.Ordinal) + Comment + Change, sent);
        Assert.Equal([(7, false), (7, true), (9, false)], asked);
        Assert.False(relay.HasLeft);
    }

    [Fact]
    public async Task The_stream_is_left_between_events_and_nothing_more_is_passed_on()
    {
        (string sent, RelayedEvents relay) = await RelayAsync(1000, isResync: false, static (_, isIdle) => isIdle);

        Assert.Equal((Retry + State + Comment, 7L, true), (sent, relay.Last, relay.HasLeft));
    }

    [Fact]
    public async Task A_lost_server_breaks_the_connection_of_the_client_without_an_exception()
    {
        (_, RelayedEvents relay) = await RelayAsync(1000, isResync: false, static (_, _) => throw new IOException("lost"));

        Assert.Equal((true, false), (_client!.IsAborted, relay.HasLeft));
    }

    [Fact]
    public async Task A_server_that_is_gone_before_its_answer_is_replaced_by_the_next()
    {
        _goneServers = 2;

        (string sent, _) = await RelayAsync(1000, isResync: false, static (_, _) => false);

        Assert.Equal((Retry + State + Comment + Change, false), (sent, _client!.IsAborted));
    }

    [Fact]
    public async Task A_server_that_is_gone_after_its_answer_has_begun_is_not_replaced()
    {
        (string sent, _) = await RelayAsync(1000, isResync: false, static (_, _) => throw new ServerGoneException());

        Assert.Equal((Retry + State, true), (sent, _client!.IsAborted));
    }

    private async Task<(string Sent, RelayedEvents Relay)> RelayAsync(int pieceBytes, bool isResync, Func<long, bool, bool> canLeave)
    {
        using var output = new MemoryStream();
        var request = new ApiRequest(new ApiServices(null, new HttpOptions(), new ManualTime(), NullLoggerFactory.Instance));
        request.Begin(_client = new TestExchange("GET", "/v1/watch", output));
        using var events = new WatchEvents(request);
        await events.StartAsync();
        var relay = new RelayedEvents(events, last: 3, (index, isIdle) => new(canLeave(index, isIdle))) { IsResync = isResync };

        await relay.RunAsync(new StreamForwarder(async (_, _, reply, cancellation) =>
        {
            if (_goneServers-- > 0)
                throw new ServerGoneException();
            byte[] head = ForwardedCodec.EncodeAnswer(200, new HeaderList(), []);
            byte[] answer = [(byte)head.Length, 0, 0, 0, .. head, .. Encoding.ASCII.GetBytes(Retry + State + Comment + Change)];
            foreach (byte[] piece in answer.Chunk(pieceBytes))
                await reply.WriteAsync(piece, cancellation);
        }, static _ => { }));

        string sent = Encoding.ASCII.GetString(output.ToArray());
        return (sent[sent.IndexOf(Retry, StringComparison.Ordinal)..], relay);
    }
}
