using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>Names under <c>invalid</c> and <c>localhost</c> mean what the system says. The agent has its own hosts file.</summary>
[Essential]
public sealed class ReservedNameTests
{
    private const string WithOwnFiles =
        "mount --bind \"$0/hosts\" /etc/hosts && mount --bind \"$0/nsswitch.conf\" /etc/nsswitch.conf && exec \"$@\"";

    [Fact]
    public async Task A_check_finds_the_listed_names_and_no_others()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root for a mount namespace");
        using var files = new TemporaryDirectory();
        File.WriteAllText(Path.Combine(files.Path, "hosts"), "127.0.0.1 localhost db.invalid listed.localhost\n::1 six.invalid\n");
        File.WriteAllText(Path.Combine(files.Path, "nsswitch.conf"), "hosts: files\n");
        using var listener = TcpListener.Create(0);
        listener.Start();
        string address = Loopback.FreshAddress();
        using var agent = AgentProcess.LaunchThrough(
            ["unshare", "--mount", "sh", "-c", WithOwnFiles, files.Path], address, ["-dev", $"-bind={address}", $"-client={address}"]);
        await agent.WaitAsync(() => agent.PutAsync("/v1/kv/ready", ""), "a write");
        string[] names = ["db.invalid", "DB.Invalid", "six.invalid", "listed.localhost", "localhost", "other.invalid", "other.localhost"];

        foreach (string name in names)
        {
            var check = new { Name = IdOf(name), TCP = $"{name}:{((IPEndPoint)listener.LocalEndpoint).Port}", Interval = "1s" };
            Assert.True(await agent.PutAsync("/v1/agent/check/register", JsonSerializer.Serialize(check)));
        }

        JsonElement checks = default;
        await agent.WaitAsync(async () => (checks = JsonElement.Parse(await agent.Http.GetStringAsync("/v1/agent/checks")))
            .EnumerateObject().All(static check => check.Value.GetProperty("Output").GetString() != ""), "a result of each check");
        Assert.Equal(names[..5], names.Where(name => checks.GetProperty(IdOf(name)).GetProperty("Status").GetString() == "passing"));

        string IdOf(string name) => $"c{Array.IndexOf(names, name)}";
    }
}
