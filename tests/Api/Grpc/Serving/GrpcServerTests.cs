using System.Net.Sockets;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Praetor.Api.Grpc.Serving;
using Praetor.Core.Acl;
using Praetor.Tests.Support;
using static Praetor.Tests.Grpc.Serving.EchoService;

namespace Praetor.Tests.Grpc.Serving;

/// <summary>Calls and connections on a plain gRPC port (dataplane 1).</summary>
[Slow]
public sealed class GrpcServerTests
{
    private const string Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    private const string EmptySettings = "\0\0\0\u0004\0\0\0\0\0";

    private readonly EchoService _echo = new();
    private readonly RecordedLog _log = new();

    [Fact]
    public async Task A_stream_carries_messages_both_ways_and_ends_with_OK()
    {
        await using GrpcRig rig = Start();
        await using GrpcCall call = await OpenStreamAsync(rig);

        await call.SendAsync(Text("peer"));
        Assert.StartsWith("ipv4:127.0.0.1:", (await call.NextAsync(StringValue.Parser)).Value, StringComparison.Ordinal);
        await call.CompleteAsync();
        Assert.Equal(StatusCode.OK, (await call.EndAsync()).Code);
    }

    [Theory]
    [InlineData("rights", "", StatusCode.OK, AclBuiltIn.AnonymousAccessor)]
    [InlineData("rights", "other", StatusCode.Unauthenticated, "ACL not found")]
    [InlineData("any valid", "known", StatusCode.OK, "accessor-of-known")]
    [InlineData("any valid", "", StatusCode.Unauthenticated,
        "An ACL token must be provided (via the `x-consul-token` metadata field) to call this endpoint")]
    [InlineData("deny", "", StatusCode.PermissionDenied, "Permission denied")]
    [InlineData("no leader", "", StatusCode.Unavailable, "No cluster leader")]
    [InlineData("overload", "", StatusCode.ResourceExhausted, "rate limit exceeded, try again later or against a different server")]
    public async Task Tokens_and_failures_decide_the_status(string request, string token, StatusCode code, string text)
    {
        await using GrpcRig rig = Start();

        GrpcReply reply = await GrpcCall.UnaryAsync(rig.Address, Once, Text(request), token);

        Assert.Equal((code, text), (reply.Code, code == StatusCode.OK ? reply.As(StringValue.Parser).Value : reply.Text));
        Assert.Empty(_log.Lines);
    }

    [Theory]
    [InlineData("known")]
    [InlineData("other")]
    public async Task Of_repeated_metadata_the_first_value_counts(string second)
    {
        string answer = await AskRightsAsync((":authority", "a"), ("content-type", "application/grpc"), (GrpcCaller.TokenKey, "known"),
            (GrpcCaller.TokenKey, second));

        Assert.Contains("accessor-of-known", answer, StringComparison.Ordinal);
    }

    /// <summary>The first two are what Java and C-core send over a Unix socket.</summary>
    [Theory]
    [InlineData("/run/grpc.sock")]
    [InlineData("run%2Fgrpc.sock")]
    [InlineData("/run/gr\u00fcn dir/@a")]
    [InlineData("10.0.0.1:8502,10.0.0.2:8502")]
    [InlineData("[fe80::1%eth0]:8502")]
    [InlineData("[::]:8502")]
    [InlineData("::1")]
    [InlineData(":8502")]
    [InlineData("agent:")]
    [InlineData("agent:grpc")]
    [InlineData("[::1]:8502")]
    [InlineData("")]
    [InlineData("/run/grpc.sock", "host")]
    public async Task A_call_is_served_whatever_its_authority(string authority, string header = ":authority") => Assert.Contains(
        "accessor-of-known", await AskRightsAsync((header, authority), (GrpcCaller.TokenKey, "known")), StringComparison.Ordinal);

    [Theory]
    [InlineData(Once)]
    [InlineData(Each)]
    public async Task A_handler_that_throws_gives_Internal_and_only_the_log_has_the_cause(string method)
    {
        await using GrpcRig rig = Start();

        GrpcReply reply = await GrpcCall.UnaryAsync(rig.Address, method, Text("bug"));

        Assert.Equal((StatusCode.Internal, "internal error; the agent's log has the cause"), (reply.Code, reply.Text));
        Assert.True(_log.Contains($"Failed to serve gRPC: {method} inner detail"));
        await AssertAnswersAsync(rig);
    }

    [Theory]
    [InlineData("/test.Echo/Other")]
    [InlineData("/grpc.health.v1.Health/Check")]
    public async Task An_unknown_method_is_Unimplemented(string method)
    {
        await using GrpcRig rig = Start();

        GrpcReply reply = await GrpcCall.UnaryAsync(rig.Address, method, Text(""));

        Assert.Equal((StatusCode.Unimplemented, $"unknown service or method {method}"), (reply.Code, reply.Text));
    }

    [Theory]
    [InlineData(Once, "00000000020AFF", StatusCode.Internal, "the request cannot be decoded")]
    [InlineData(Each, "00000000020AFF", StatusCode.Internal, "the request cannot be decoded")]
    [InlineData(Once, "00000000090A", StatusCode.Internal, "Incomplete message")]
    [InlineData(Once, "0100000000", StatusCode.Internal, "grpc-encoding")]
    [InlineData(Once, "0000800001", StatusCode.ResourceExhausted, "exceeds the maximum")]
    [InlineData(Each, "0000800001", StatusCode.ResourceExhausted, "exceeds the maximum")]
    public async Task A_bad_message_ends_only_its_call(string method, string bytes, StatusCode code, string text)
    {
        await using GrpcRig rig = Start();
        await using GrpcCall call = GrpcCall.Open(rig.Address, method);

        await call.SendRawAsync(Convert.FromHexString(bytes));
        await call.CompleteAsync();

        GrpcReply reply = await call.EndAsync();
        Assert.Equal(code, reply.Code);
        Assert.Contains(text, reply.Text, StringComparison.Ordinal);
        await AssertAnswersAsync(rig);
    }

    /// <summary>The heap allows messages of 1 MiB, and 4 MiB for all. A single message counts until its body ends.</summary>
    [Theory]
    [InlineData(Each, 1)]
    [InlineData(Once, 1)]
    [InlineData(Once, 0)]
    public async Task Messages_that_arrive_share_a_sixteenth_of_a_small_heap(string method, int missingBytes)
    {
        await using GrpcRig rig = Start(GrpcRig.Defaults with { Host = new(memoryBytes: 64 << 20) });
        byte[] message = Text(new string('x', 1_000_000)).ToByteArray();
        GrpcCall[] calls = [.. Enumerable.Range(0, 8).Select(_ => GrpcCall.Open(rig.Address, method))];

        foreach (GrpcCall call in calls)
            await call.SendRawAsync([.. GrpcCall.HeadOf(message.Length), .. message[..^missingBytes]]);

        GrpcReply refused = await await Task.WhenAny(calls.Select(static call => call.EndAsync()));
        Assert.Equal((StatusCode.ResourceExhausted, "too many long messages are arriving at once, try again later"),
            (refused.Code, refused.Text));
        await AssertAnswersAsync(rig);
        foreach (GrpcCall call in calls)
            await call.DisposeAsync();
    }

    [Fact]
    public async Task A_message_that_has_arrived_no_longer_counts()
    {
        await using GrpcRig rig = Start(GrpcRig.Defaults with { Host = new(memoryBytes: 64 << 20) });
        StringValue fitting = Text(new string('x', 1_000_000));
        await using GrpcCall call = GrpcCall.Open(rig.Address, Each);
        for (int i = 0; i < 6; i++)
        {
            await call.SendAsync(fitting);
            Assert.Equal(fitting, await call.NextAsync(StringValue.Parser));
            Assert.Equal(StatusCode.OK, (await GrpcCall.UnaryAsync(rig.Address, Once, fitting)).Code);
        }
    }

    [Fact]
    public async Task A_connection_whose_calls_were_refused_makes_way_for_new_ones_and_one_that_was_answered_stays()
    {
        await using GrpcRig rig = Start(GrpcRig.Defaults with { Host = new(memoryBytes: 512 * 1024) });
        await using GrpcCall running = await OpenStreamAsync(rig);
        await using GrpcCall refused = GrpcCall.Open(rig.Address, Once);
        await refused.SendAsync(Text("deny"));
        await refused.CompleteAsync();
        Assert.Equal(StatusCode.PermissionDenied, (await refused.EndAsync()).Code);

        await AssertAnswersAsync(rig);

        Assert.True(_log.Contains("the heap has no room for more connections"));
        await running.SendAsync(Text("again"));
        Assert.Equal("again", (await running.NextAsync(StringValue.Parser)).Value);
    }

    [Fact]
    public async Task Calls_that_send_no_request_make_way_for_new_ones_and_end_no_running_stream()
    {
        await using GrpcRig rig = Start(GrpcRig.Defaults with { Host = new(memoryBytes: 2 << 20) });
        await using GrpcCall running = await OpenStreamAsync(rig);
        GrpcCall[] silent = [.. Enumerable.Range(0, 3).Select(_ => GrpcCall.Open(rig.Address, Each))];

        foreach (GrpcCall call in silent)
            await call.SendRawAsync([0]);

        Assert.Equal(StatusCode.Unavailable, (await await Task.WhenAny(silent.Select(static call => call.EndAsync()))).Code);
        await AssertAnswersAsync(rig);
        await running.SendAsync(Text("again"));
        Assert.Equal("again", (await running.NextAsync(StringValue.Parser)).Value);
        foreach (GrpcCall call in silent)
            await call.DisposeAsync();
    }

    [Theory]
    [InlineData("GET /v1/agent/self HTTP/1.1\r\nHost: x\r\n\r\n", "it does not speak HTTP/2")]
    [InlineData("PRI * HTTP/2.0\r\n\r\nXX", "it does not speak HTTP/2")]
    [InlineData("\u0016\u0003\u0001\0\0", "it speaks TLS, which needs ports.grpc_tls")]
    public async Task A_client_without_HTTP_2_is_told_so_and_starts_no_service(string sent, string logged)
    {
        bool isCreated = false;
        await using GrpcRig rig = GrpcRig.Start(Create, log: _log);
        using RawConnection client = await ConnectAsync(rig);

        await client.SendAsync(sent);

        Assert.Matches("(?s)^HTTP/1.1 400 .*It speaks only HTTP/2", (await client.ReadRestAsync()).Text);
        Assert.True(_log.Contains(logged));
        Assert.False(isCreated);
        await AssertAnswersAsync(rig);

        ServerServiceDefinition Create()
        {
            isCreated = true;
            return _echo.Bind();
        }
    }

    [Fact]
    public async Task Garbage_after_the_preface_ends_the_connection()
    {
        await using GrpcRig rig = Start();
        using RawConnection client = await ConnectAsync(rig);

        await client.SendAsync(Preface + new string('\u00ff', 100));

        await client.ReadRestAsync();
        await AssertAnswersAsync(rig);
    }

    [Fact]
    public async Task A_client_that_does_not_finish_the_preface_is_dropped()
    {
        var time = new ManualTime();
        await using GrpcRig rig = GrpcRig.Start(_echo.Bind(), time: time);
        using RawConnection client = await ConnectAsync(rig);
        await client.SendAsync("PRI");

        while (!time.TimesLeft.Contains(GrpcRig.Defaults.HandshakeTimeout))
            await Task.Delay(1, TestContext.Current.CancellationToken);
        time.Advance(GrpcRig.Defaults.HandshakeTimeout);

        Assert.Equal("", (await client.ReadRestAsync()).Text);
    }

    [Fact]
    public async Task A_silent_client_is_pinged_and_dropped_without_an_answer()
    {
        TimeSpan second = TimeSpan.FromSeconds(1);
        await using GrpcRig rig = Start(GrpcRig.Defaults with { KeepAliveInterval = second, KeepAliveTimeout = second });
        using RawConnection client = await ConnectAsync(rig);

        await client.SendAsync(Preface + EmptySettings);

        Assert.Contains("\0\0\b\u0006\0\0\0\0\0", (await client.ReadRestAsync()).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connections_beyond_the_limit_of_an_address_are_closed()
    {
        await using GrpcRig rig = Start();
        rig.Server.MaxConnectionsPerAddress = 1;
        await using GrpcCall first = await OpenStreamAsync(rig);

        Assert.Equal(StatusCode.Unavailable, (await GrpcCall.UnaryAsync(rig.Address, Once, Text("a"))).Code);
        Assert.True(_log.Contains("limits.grpc_max_conns_per_client"));
    }

    [Fact]
    public async Task Calls_beyond_the_limit_of_an_address_are_refused_until_one_ends()
    {
        await using GrpcRig rig = Start();
        rig.Server.MaxConnectionsPerAddress = 1;
        var connection = new SocketsHttpHandler { UseProxy = false };
        List<GrpcCall> calls = [];
        for (int i = 0; i < 8; i++)
            calls.Add(await OpenStreamAsync(rig, connection));

        calls.Add(GrpcCall.Open(rig.Address, Each, handler: connection));

        Assert.Equal(StatusCode.ResourceExhausted, (await calls[^1].EndAsync()).Code);
        await calls[0].CompleteAsync();
        Assert.Equal(StatusCode.OK, (await calls[0].EndAsync()).Code);
        calls.Add(await OpenStreamAsync(rig, connection));
        foreach (GrpcCall call in calls)
            await call.DisposeAsync();
    }

    [Fact]
    public async Task A_stream_ends_when_its_client_closes_the_connection()
    {
        await using GrpcRig rig = Start();
        Socket? socket = null;
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, cancellation) =>
            {
                socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(rig.EndPoint, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        await using GrpcCall call = await OpenStreamAsync(rig, handler);

        socket!.Shutdown(SocketShutdown.Send);

        await _echo.StreamEnded.Task.WaitAsync(TimeSpan.FromSeconds(25), TestContext.Current.CancellationToken);
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task A_stop_ends_open_streams_while_the_clock_stands_still()
    {
        await using GrpcRig rig = GrpcRig.Start(_echo.Bind(), time: new ManualTime(), log: _log);
        await using GrpcCall call = await OpenStreamAsync(rig);

        await rig.Server.DisposeAsync();

        await _echo.StreamEnded.Task.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);
        Assert.Equal(StatusCode.Unavailable, (await call.EndAsync()).Code);
        Assert.Empty(_log.Lines);
    }

    private static async Task<GrpcCall> OpenStreamAsync(GrpcRig rig, SocketsHttpHandler? handler = null)
    {
        GrpcCall call = GrpcCall.Open(rig.Address, Each, handler: handler);
        await call.SendAsync(Text("first"));
        Assert.Equal("first", (await call.NextAsync(StringValue.Parser)).Value);
        return call;
    }

    private static async Task AssertAnswersAsync(GrpcRig rig) =>
        Assert.Equal("alive", (await GrpcCall.UnaryAsync(rig.Address, Once, Text("alive"))).As(StringValue.Parser).Value);

    private static async Task<RawConnection> ConnectAsync(GrpcRig rig)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(rig.EndPoint);
        return new RawConnection(socket);
    }

    /// <summary>Makes a call with headers that no library of .NET would send, and returns all bytes of the connection.</summary>
    private async Task<string> AskRightsAsync(params (string Name, string Value)[] more)
    {
        static string Frame(char type, char flags, string payload) => $"\0\0{(char)payload.Length}{type}{flags}\0\0\0\u0001{payload}";
        (string Name, string Value)[] headers =
            [(":method", "POST"), (":scheme", "http"), (":path", Once), .. more, ("content-type", "application/grpc")];
        string block =
            string.Concat(headers.Select(static one => $"\0{(char)one.Name.Length}{one.Name}{(char)one.Value.Length}{one.Value}"));
        await using GrpcRig rig = Start();
        using RawConnection client = await ConnectAsync(rig);

        // The GOAWAY ends the connection with the call.
        await client.SendAsync(Preface + EmptySettings + Frame('\u0001', '\u0004', block)
            + Frame('\0', '\u0001', "\0\0\0\0\b\n\u0006rights") + "\0\0\b\a" + new string('\0', 13));
        return (await client.ReadRestAsync()).Text;
    }

    private GrpcRig Start(GrpcOptions? options = null) => GrpcRig.Start(_echo.Bind(), options, log: _log);
}
