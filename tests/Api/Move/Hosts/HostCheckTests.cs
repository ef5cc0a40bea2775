using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Move;
using Praetor.Api.Move;
using Praetor.Runtime.Processes;
using Praetor.Tests.Host;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Move.Hosts;

/// <summary>A client's front before the switch. An agent in this process is its child, and has a port that the front does not.</summary>
[Slow]
public sealed class HostCheckTests : IAsyncLifetime
{
    private const string NodeId = "7b1f3c0e-5b1a-4c58-9f0b-2f4d1a7c9e11";
    private const string Web = """service { name = "web" }""", Db = """service { name = "db" }""";

    private readonly TemporaryDirectory _data = new();
    private readonly string _address = Loopback.FreshAddress();
    private FrontHost _front = null!;
    private HostedAgent _child = null!;
    private AgentContext _own = null!;

    private string Settings => $$"""
        data_dir = "{{_data.Path}}" bind_addr = "{{_address}}" node_name = "c" ports { dns = -1 } acl { enable_token_persistence = true }
        """;

    private string Files => Path.Join(_data.Path, "c.hcl");

    private string Own => Path.Join(_data.Path, OwnDirectory.OfMove);

    public async ValueTask InitializeAsync()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Linux only");
        Write(Web);
        string[] arguments = [];
        TiedProcess NoteArguments(string[] given)
        {
            arguments = given;
            throw new InvalidOperationException("no process starts");
        }

        _front = new FrontHost(SetupOf(Load().Config!), "/consul", NoteArguments)
        {
            LoadAll = Load,
            Validate = static (_, _) => throw new InvalidOperationException("a client's Consul never starts again"),
        };
        _front.Start();
        Assert.Throws<InvalidOperationException>(() => _front.Child.Run());
        Attach();
        AgentConfig before = _own.Current;
        _child = await HostedAgent.StartAsync(TimeProvider.System, NullLoggerFactory.Instance, "c", _address, isServer: false,
            [Settings, $$"""addresses { http = "{{_address}} unix://{{Own}}/http.sock" }"""],
            [Files, .. arguments.Skip(2).Select(static each => each.Split('=')[1])]);
        await FollowedAsync(before);
    }

    public async ValueTask DisposeAsync()
    {
        if (_child is not null)
        {
            await _child.DisposeAsync();
            await _front.DisposeAsync();
            await _own.StopAsync();
        }

        _data.Dispose();
    }

    [Fact]
    public async Task A_reload_past_the_front_is_taken_over_and_a_later_change_of_the_files_is_not()
    {
        await ReloadChildAsync(Db);
        Write(Web);

        Assert.Empty(await CheckAsync());
        Assert.Equal("db", Assert.Single(_own.Current.Registrations.Services).Service.Name);
    }

    [Fact]
    public async Task An_agent_that_starts_again_gets_what_Consul_has_loaded()
    {
        Write(Db);
        await _own.StopAsync();
        Attach();

        Assert.Empty(await CheckAsync());
    }

    [Fact]
    public async Task A_reload_changes_nothing_that_needs_a_restart()
    {
        await ReloadChildAsync("datacenter = \"other\"");

        Assert.Equal((NodeId, "dc1", Own), (_own.Current.NodeId, _own.Current.Datacenter, _own.Current.DataDirectory));
    }

    [Feature("move from Consul")]
    [Fact]
    public async Task Differences_are_named_in_both_directions()
    {
        Write(Db);
        Assert.Null(_front.Reload());

        Objection found = Assert.Single(await CheckAsync());

        Assert.EndsWith("web (would be lost); db (would appear)", found.Text, StringComparison.Ordinal);
        Assert.True(found.CanGiveUp);
    }

    [Theory]
    [InlineData("servise {}", "servise")]
    [InlineData("""check { name = "c" service_id = "none" ttl = "1m" }""", "is refused")]
    public async Task Files_that_would_stop_the_next_start_are_an_objection(string text, string named)
    {
        Write(text);

        Assert.Contains(named, Assert.Single(await CheckAsync()).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_directory_that_takes_no_write_is_an_objection()
    {
        Directory.CreateDirectory(Path.Join(Own, "room.tmp"));

        Assert.StartsWith("the takeover cannot write", Assert.Single(await CheckAsync()).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_check_that_runs_out_of_time_objects() => Assert.NotEmpty(await _front.CheckAsync("", new(canceled: true)));

    [Fact]
    public async Task A_token_that_Consul_has_stored_is_followed()
    {
        await File.WriteAllTextAsync(Path.Join(_data.Path, "acl-tokens.json"), """{"default":"new"}""");

        await CheckAsync();

        Assert.Equal("new", _front.Agent.DefaultToken);
    }

    private Task<List<Objection>> CheckAsync() => _front.CheckAsync("", TestContext.Current.CancellationToken);

    private void Write(string text) => File.WriteAllText(Files, text);

    private ConfigLoad Load() =>
        ConfigLoader.Load(new ConfigInput { Paths = [Files], Fragments = [Settings, "ports { http = -1 }"] }, HostFacts.OfThisMachine());

    private AgentSetup SetupOf(AgentConfig config) => new(config, NullLoggerFactory.Instance, TimeProvider.System, Load, static _ => { });

    private void Attach()
    {
        _own = new AgentContext(SetupOf(Load().Config! with { NodeId = NodeId, DataDirectory = Own }));
        var certificates = AgentCertificates.Load(_own.Config);
        _front.Agent.Attach(_own, certificates, new ClientAgent(_own, certificates));
    }

    private async Task ReloadChildAsync(string text)
    {
        AgentConfig before = _own.Current;
        Write(text);
        Assert.Null(await _child.Host.ReloadAsync(TestContext.Current.CancellationToken));
        await FollowedAsync(before);
    }

    private Task FollowedAsync(AgentConfig before) =>
        _child.UntilAsync(() => Task.FromResult(!ReferenceEquals(_own.Current, before)), "the front's reload");
}
