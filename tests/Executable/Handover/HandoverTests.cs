using System.Net;
using System.Net.Sockets;
using Praetor.Tests.Host;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable.Handover;

/// <summary>
/// Restarts of the real executable (mesh 14). The calls take an exposed path, because 1,000 handshakes a second would fill the machine.
/// Neighbours/traffic.sh restarts client agents with access control.
/// </summary>
public sealed class HandoverTests : IDisposable
{
    private const string Ok = "HTTP/1.1 200 OK";

    private readonly TemporaryDirectory _directory = new();
    private readonly NamedApp _app = new("app");
    private readonly List<AgentProcess> _agents = [];
    private readonly IPEndPoint _port = IPEndPoint.Parse($"{Loopback.FreshAddress()}:21500");

    private string PidFile => Path.Combine(_directory.Path, "pid");

    public void Dispose()
    {
        _agents.ForEach(static agent => agent.Dispose());
        _app.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task A_stop_and_then_a_start_refuse_none_of_1000_connections_a_second()
    {
        AgentProcess old = await StartAsync("drain_time = \"1s\", handover_time = \"1m\"");
        await using var flood = new ConnectionFlood(_port);
        await old.WaitAsync(() => Task.FromResult(flood.Answered > 500), "answers");
        await old.TerminateAsync();
        Socket between = ConnectionFlood.Call(_port);
        AgentProcess next = Launch("");
        Assert.Equal(Ok, await ConnectionFlood.AnswerAsync(between));
        int before = flood.Answered;
        await next.WaitAsync(() => Task.FromResult(flood.Answered > before + 500), "answers");
        await flood.DisposeAsync();
        Assert.Empty(flood.Refusals);
    }

    [Fact]
    public async Task The_next_agent_starts_and_serves_while_the_old_one_drains()
    {
        AgentProcess old = await StartAsync("drain_time = \"5m\"");
        Socket held = ConnectionFlood.Call(_port, end: "");
        Assert.Equal(Ok, await CallAsync());
        await using var flood = new ConnectionFlood(_port);
        Task<int> ended = old.TerminateAsync();
        await old.WaitAsync(() => Task.FromResult(flood.Answered > 500), "answers during the drain");
        AgentProcess next = Launch("");
        await next.WaitAsync(() => Task.FromResult(next.Output.Contains("agent running!", StringComparison.Ordinal)), "a start");
        await flood.DisposeAsync();
        Assert.Equal(Ok, await ConnectionFlood.AnswerAsync(ConnectionFlood.Call(_port)));
        Assert.False(ended.IsCompleted);

        held.Send("\r\n"u8);
        Assert.Equal(Ok, await ConnectionFlood.AnswerAsync(held));
        await ended;
        Assert.Empty(flood.Refusals);
        Assert.Empty(flood.Failures);
        Assert.Equal($"{next.Id}", await File.ReadAllTextAsync(PidFile));
    }

    [Fact]
    public async Task After_a_plain_stop_the_port_becomes_free()
    {
        AgentProcess agent = await StartAsync("handover_time = \"200ms\"");
        await agent.TerminateAsync();
        Assert.Contains("a keeper process", agent.Output, StringComparison.Ordinal);
        await Host.Proxies.MeshSteps.UntilTextAsync(CallAsync, nameof(SocketError.ConnectionRefused));
    }

    private async Task<string> CallAsync()
    {
        try
        {
            return await ConnectionFlood.AnswerAsync(ConnectionFlood.Call(_port));
        }
        catch (SocketException error)
        {
            return $"{error.SocketErrorCode}";
        }
    }

    private async Task<AgentProcess> StartAsync(string connect)
    {
        AgentProcess agent = Launch(connect);
        await agent.WaitAsync(async () => await CallAsync() == Ok, "a proxy");
        return agent;
    }

    private AgentProcess Launch(string connect)
    {
        string exposed = $"{{ path = \"/\", local_path_port = {_app.Port}, listener_port = {_port.Port} }}";
        string service = $$"""
            services {
              name = "app-proxy", kind = "connect-proxy", address = "{{_port.Address}}", port = 21000
              proxy { destination_service_name = "app", local_service_port = {{_app.Port}}, expose { paths = [{{exposed}}] } }
            }
            """;
        string[] flags = [$"-pid-file={PidFile}", $"-hcl=connect {{ proxy = \"built-in\"\n{connect} }}", $"-hcl={service}"];
        _agents.Add(AgentProcess.Launch(Path.Combine(_directory.Path, "data"), $"{_port.Address}", flags));
        return _agents[^1];
    }
}
