using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Tests.Dns;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable.Move;

/// <summary>The process in front of Consul (cli 7.5). Praetor or a script is the child here; <c>.ci/move</c> runs a real Consul.</summary>
[SupportedOSPlatform("linux")]
public sealed class FrontTests : IDisposable
{
    private const string Token = "0c6f1f0a-6a0e-4d59-9d0b-7f3c1c528e11";
    private const string Idle = "echo child runs; exec sleep 600";

    private readonly TemporaryDirectory _directory = new();
    private readonly string _address = Loopback.FreshAddress();

    private string Data => Path.Join(_directory.Path, "data");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Programs_reach_the_child_at_the_usual_ports_until_it_leaves()
    {
        using AgentProcess front = Front($"exec '{Repository.Program}' \"$@\"", "-server", "-bootstrap", "-node=n1", $"-bind={_address}",
            $$"""-hcl=acl { enabled = true, default_policy = "deny", tokens { initial_management = "{{Token}}", dns = "{{Token}}" } }""",
            "-hcl=performance { leave_drain_time = \"1ms\" }");
        await front.WaitAsync(() => front.PutAsync($"/v1/kv/a?token={Token}", "1"), "an accepted write");

        Assert.Equal(HttpStatusCode.Forbidden, (await front.Http.GetAsync("/v1/kv/a")).StatusCode);
        front.Http.DefaultRequestHeaders.Add("X-Consul-Token", Token);
        string index = (await front.Http.GetAsync("/v1/kv/a")).Headers.GetValues("X-Consul-Index").Single();
        Task<string> changed = front.Http.GetStringAsync($"/v1/kv/a?raw&index={index}");
        Assert.True(await front.PutAsync("/v1/kv/a", "2"));
        Assert.Equal("2", await changed);
        var dns = new IPEndPoint(IPAddress.Parse(_address), 8600);
        foreach (string way in (string[])["udp", "tcp"])
            await front.WaitAsync(async () => (await DnsClient.AskAsync(dns, new("n1.node.consul"), way)).Answers.Count > 0, way);
        using var self = JsonDocument.Parse(await front.Http.GetStringAsync("/v1/agent/self"));
        Assert.Equal($"tcp://{_address}:8500", self.RootElement.GetProperty("DebugConfig").GetProperty("HTTPAddrs")[0].GetString());

        Assert.True(await front.PutAsync("/v1/agent/leave", ""));
        Assert.Equal(0, await front.ExitAsync());
    }

    [Fact]
    public async Task Signals_reach_the_child_and_its_exit_code_comes_back()
    {
        using AgentProcess front = Front("trap 'echo got HUP' HUP; trap 'exit 7' TERM; echo child runs; while :; do sleep 0.1; done");
        await SaysAsync(front, "child runs");

        front.HangUp();
        await SaysAsync(front, "got HUP");

        Assert.Equal(7, await front.TerminateAsync());
    }

    [Fact]
    public async Task The_child_does_not_outlive_a_crash()
    {
        using AgentProcess front = Front(Idle);
        await SaysAsync(front, "child runs");

        using (var process = Process.GetProcessById(front.Id))
            process.Kill();

        // This also waits for the end of the output, which the child holds open while it lives.
        Assert.Equal(137, await front.ExitAsync());
    }

    [Fact]
    public async Task A_child_that_is_killed_ends_the_front_with_a_failure()
    {
        using AgentProcess front = Front("kill -9 $$");

        Assert.Equal(1, await front.ExitAsync());
        Assert.Contains("Consul was ended by a signal", front.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_that_only_the_child_knows_reach_it_and_are_findings()
    {
        using AgentProcess front = Front("echo \"got: $* notify=$NOTIFY_SOCKET from=$PRAETOR_MOVE_FROM.\"",
            "-later", "value", "-node", "-n1", "--newer=2", "-hcl=of_a_later_release = 1");

        Assert.Equal(0, await front.ExitAsync());
        Assert.Matches("got: agent .* -later value -node -n1 --newer=2 -hcl=of_a_later_release = 1 -hcl .* notify= from=[.]", front.Output);
        Assert.Equal(["not defined: -later", "not defined: -newer", "key of_a_later_release"],
            Regex.Matches(front.Output, @"(?s)not start.*?(not defined: -\w+|key \w+)").Select(static found => found.Groups[1].Value));
    }

    [Theory]
    [InlineData("/nowhere/consul", "PRAETOR_MOVE_FROM: /nowhere/consul: no such file")]
    [InlineData("/etc/passwd", "it is no program that this user may run")]
    [InlineData("consul", "must be the absolute path")]
    [InlineData("link", "is Praetor itself")]
    [InlineData("copy", "is Praetor itself")]
    public async Task A_child_that_cannot_be_Consul_is_refused(string program, string error)
    {
        string kept = Path.Join(_directory.Path, "consul");
        if (program == "link")
            File.CreateSymbolicLink(kept, Path.GetFullPath(Repository.Program));
        if (program == "copy")
            File.Copy(Repository.Program, kept);
        using AgentProcess front = FrontOf(program is "link" or "copy" ? kept : program);

        Assert.Equal(1, await front.ExitAsync());
        Assert.Contains(error, front.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(8500)]
    [InlineData(8600)]
    public async Task A_taken_port_ends_the_start_before_the_child_runs(int port)
    {
        using var other = new TcpListener(IPAddress.Parse(_address), port);
        other.Start();
        using AgentProcess front = Front(Idle);

        Assert.Equal(1, await front.ExitAsync());
        Assert.Contains($"{_address}:{port}: bind: address already in use", front.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("child runs", front.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_front_writes_only_its_own_private_folder_and_the_pid_file()
    {
        string pid = Path.Join(_directory.Path, "pid");
        using AgentProcess front = Front(Idle, $"-pid-file={pid}", $"-log-file={Data}/consul.log");
        await SaysAsync(front, "child runs");

        string own = Assert.Single(Directory.GetFileSystemEntries(Data));
        Assert.Equal(("praetor-move", (UnixFileMode)Convert.ToInt32("700", 8)), (Path.GetFileName(own), File.GetUnixFileMode(own)));
        Assert.Equal($"{front.Id}", await File.ReadAllTextAsync(pid));
    }

    private static Task SaysAsync(AgentProcess front, string text) =>
        front.WaitAsync(() => Task.FromResult(front.Output.Contains(text, StringComparison.Ordinal)), text);

    private AgentProcess Front(string script, params string[] flags)
    {
        // Another thread may fork while this one has the file open, and could then keep it from being run. So a child writes it.
        string program = Path.Join(_directory.Path, "consul");
        using (var writer = Process.Start("sh", ["-c", "printf '#!/bin/sh\\n%s\\n' \"$1\" >$0; chmod +x $0", program, script]))
            writer.WaitForExit();
        return FrontOf(program, flags);
    }

    private AgentProcess FrontOf(string program, params string[] flags) => AgentProcess.LaunchAgent(_address,
        [$"-data-dir={Data}", $"-client={_address}", .. flags], ("PRAETOR_MOVE_FROM", program), ("NOTIFY_SOCKET", $"{Data}/none"));
}
