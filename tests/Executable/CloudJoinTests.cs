using System.Text;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>A client agent that finds its server through the API of a cloud.</summary>
public sealed class CloudJoinTests : IDisposable
{
    private const string Secret = "TOPSECRET";

    private readonly TemporaryDirectory _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task An_agent_joins_members_found_through_the_cloud_and_never_reveals_its_secrets()
    {
        using AgentProcess server = await AgentProcess.StartAsync(Path.Combine(_data.Path, "server"));
        bool isUp = false;
        await using var cloud = new CannedServer(_ => Volatile.Read(ref isUp)
            ? CannedServer.Answer("200 OK", $$$"""{"metadata":{},"items":[{"metadata":{},"status":{"phase":"Running","podIP":"{{{server.Address}}}"}}]}""")
            : CannedServer.Answer("403 Forbidden", $$"""{"message":"{{Secret}}","reason":"Forbidden"}"""));
        string kubeconfig = Path.Combine(_data.Path, "config");
        await File.WriteAllTextAsync(kubeconfig, $$$"""
            {"current-context":"x","contexts":[{"name":"x","context":{"cluster":"x","user":"x"}}],"clusters":[{"name":"x","cluster":{"server":"{{{cloud.Url}}}"}}],"users":[{"name":"x","user":{"token":"{{{Secret}}}"}}]}
            """, TestContext.Current.CancellationToken);
        string address = Loopback.FreshAddress();

        using AgentProcess client = AgentProcess.LaunchAgent(address,
            [$"-data-dir={_data.Path}/client", $"-bind={address}", $"-client={address}", "-node=c1", "-retry-interval=200ms", "-log-level=trace", "-retry-join", $"provider=k8s kubeconfig={kubeconfig} password={Secret}"]);
        await client.WaitAsync(() => Task.FromResult(client.Output.Contains("Cannot discover address", StringComparison.Ordinal) && client.Output.Contains("127.0.0.1 answered 403 Forbidden", StringComparison.Ordinal)), "word of the refusal");
        Volatile.Write(ref isUp, true);
        await client.WaitAsync(async () => (await client.Http.GetStringAsync("/v1/agent/members")).Contains("\"n1\"", StringComparison.Ordinal), "the server");

        string self = await client.Http.GetStringAsync("/v1/agent/self");
        string commandLine = Encoding.UTF8.GetString(await File.ReadAllBytesAsync($"/proc/{client.Id}/cmdline", TestContext.Current.CancellationToken));
        Assert.Contains("-node=c1", commandLine, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, self + commandLine + client.Output, StringComparison.Ordinal);
    }
}
