using System.Net;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Tests.Config;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Cli.Init;

/// <summary>The files of init and of tls cert renew (cli 13).</summary>
public sealed class InitCommandTests : IDisposable
{
    private const string Three = "-servers=10.0.0.1,10.0.0.2,10.0.0.3";

    /// <summary>A renewal asks the servers, and no test listens at these addresses.</summary>
    private const string Silent = "-servers=127.9.0.1,127.9.0.2,127.9.0.3";
    private const string FirstPair = "cluster/servers/127.9.0.1/tls/server.pem";

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Every_file_and_directory_is_for_its_owner_alone()
    {
        Assert.Equal(0, (await RunAsync("init", Three)).Code);

        Assert.Equal(15, Contents().Count);
        Assert.All(Directory.GetFileSystemEntries(_directory.Path, "*", SearchOption.AllDirectories),
            static path => Assert.True(OperatingSystem.IsWindows() || ((int)File.GetUnixFileMode(path) & 0b111_111) == 0, path));
    }

    [Fact]
    public async Task For_the_chart_the_key_of_the_ca_is_in_no_manifest()
    {
        Assert.Equal(0, (await RunAsync("init", "-kubernetes=infra/praetor")).Code);

        Dictionary<string, string> files = Contents();
        Assert.Equal(files["cluster/management.token"].Trim(), InManifest("secrets", "management-token"));
        Assert.Equal(files["cluster/consul-agent-ca.pem"], InManifest("tls", "ca.crt"));
        using var pair = X509Certificate2.CreateFromPem(InManifest("tls", "tls.crt"), InManifest("tls", "tls.key"));
        Assert.True(pair.MatchesHostname("server.dc1.consul") && pair.MatchesHostname("praetor.infra.svc"));
        Assert.DoesNotContain("PRIVATE", InManifest("tls", "tls.crt") + InManifest("tls", "ca.crt"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_renewal_for_the_chart_changes_only_the_certificate()
    {
        await RunAsync("init", "-kubernetes=infra/praetor");
        Dictionary<string, string> before = Contents();

        Assert.Equal(0, (await RunAsync("tls", "cert", "renew")).Code);

        Assert.Equal(["cluster/manifests/tls.yaml", "cluster/servers/infra.praetor/tls/server.pem"],
            Contents().Except(before).Select(file => file.Key).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("-kubernetes=praetor")]
    [InlineData("-kubernetes=a/B")]
    [InlineData("-kubernetes=a/1b")]
    [InlineData("-kubernetes=a.b/c")]
    [InlineData("-kubernetes=a/b", Three)]
    public async Task Names_that_kubernetes_would_refuse_leave_no_directory(params string[] flags)
    {
        Assert.Equal(1, (await RunAsync(["init", .. flags])).Code);
        Assert.Empty(Contents());
    }

    private string InManifest(string file, string key) => System.Text.Encoding.UTF8.GetString(Convert.FromBase64String(
        Contents()[$"cluster/manifests/{file}.yaml"].Split($"  {key}: ")[1].Split('\n')[0]));

    [Fact]
    public async Task Secrets_are_not_printed_and_reach_only_those_that_need_them()
    {
        string printed = (await RunAsync("init", Three)).Output;

        Dictionary<string, string> files = Contents();
        Assert.DoesNotMatch("[0-9a-f]{8}-[0-9a-f]{4}", printed);
        Assert.Single(files, file => file.Value.Contains(files["cluster/consul-agent-ca-key.pem"], StringComparison.Ordinal));
        Assert.DoesNotContain(files["cluster/management.token"].Trim(), files["cluster/clients/consul.hcl"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10.0.0.1,10.0.0.2,10.0.0.3", "servers/10.0.0.2", "server-10-0-0-2")]
    [InlineData("fd00::1,fd00::2,FD00:0::3", "servers/fd00--3", "server-fd00--3")]
    [InlineData("10.0.0.1,10.0.0.2,10.0.0.3", "clients", "host1")]
    public async Task The_configuration_is_valid_and_secure(string servers, string folder, string node)
    {
        await RunAsync("init", "-servers", servers, "-datacenter=west");

        ConfigLoad load = ConfigLoader.Load(new ConfigInput { Paths = [PathOf($"cluster/{folder}")] }, ConfigHarness.Host);

        Assert.Null(load.Error);
        AgentConfig config = load.Config!;
        Assert.Equal((node, "west", "deny"), (config.NodeName, config.Datacenter, config.Acl.DefaultPolicy));
        Assert.True(config.Tls is { VerifyServerHostname: true, InternalRpc.VerifyIncoming: true });
        Assert.Equal(["agent", "dns"], config.Acl.Tokens.Keys);
    }

    [Theory]
    [InlineData("Name the servers in one list", "-dir=x")]
    [InlineData("Name the servers in one list", "-servers=10.0.0.1", "10.0.0.2")]
    [InlineData("Name an odd number", "-servers=10.0.0.1,10.0.0.2")]
    [InlineData("10.0.0.1 is in -servers twice", "-servers=10.0.0.1,10.0.0.2,::ffff:10.0.0.1")]
    [InlineData("cannot reach each other", "-servers=10.0.0.1,10.0.0.2,fd00::1")]
    [InlineData("is no address at which a server can be reached", "-servers=0.0.0.0")]
    [InlineData("-datacenter can only contain", Three, "-datacenter=a\"b")]
    [InlineData("does not exist. Create it", Three, "-dir=no/such")]
    [InlineData("-dir cannot be empty", Three, "-dir=")]
    public async Task Bad_input_is_explained_and_leaves_nothing(string error, params string[] flags)
    {
        (int code, _, string printed) = await RunAsync(["init", .. flags]);

        Assert.Equal(1, code);
        Assert.Contains(error, printed, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_directory.Path));
    }

    [Theory]
    [InlineData("a\"b")]
    [InlineData("${a}")]
    [InlineData("{{GetPrivateIP}}")]
    [InlineData("../a")]
    [InlineData("..")]
    [InlineData("a\nb")]
    [InlineData("-a")]
    [InlineData("a:8301")]
    [InlineData("fd00::1%\"x")]
    [InlineData("10.1")]
    [InlineData("a,,b")]
    public async Task A_name_that_could_be_more_than_text_is_refused(string name) =>
        Assert.Contains("is neither a host name nor an IP address", await RefusalAsync(name), StringComparison.Ordinal);

    [Theory]
    [InlineData("[fd00::1]", "Leave out the brackets.")]
    [InlineData("b.corp.test.", "Leave out the last dot.")]
    [InlineData("10.0.0.010", "read as octal: remove the zero.")]
    public async Task The_refusal_of_a_name_says_what_to_change(string name, string remedy) =>
        Assert.EndsWith(remedy, await RefusalAsync(name), StringComparison.Ordinal);

    [Fact]
    public async Task More_servers_than_a_cluster_can_use_are_refused() => Assert.StartsWith(
        "-servers names 27 machines, and at most 25",
        await RefusalAsync(string.Join(',', Enumerable.Range(1, 27).Select(static i => $"10.0.0.{i}"))), StringComparison.Ordinal);

    [Theory]
    [InlineData("a,b,nowhere", "nowhere does not resolve: unknown. Correct the name")]
    [InlineData("a,b,A", "a is in -servers twice")]
    [InlineData("a,b,10.0.0.1", "a and 10.0.0.1 are both 10.0.0.1")]
    [InlineData("a,b,many", "many has 2 addresses")]
    [InlineData("own,a,b", "own (127.0.1.1) and a (10.0.0.1) cannot reach each other")]
    public async Task Names_must_lead_to_different_machines(string list, string error) =>
        Assert.StartsWith(error, await RefusalAsync(list), StringComparison.Ordinal);

    [Theory]
    [InlineData("a,b,c.x", "a b c")]
    [InlineData("a,c.y,c.x", "a c-y c-x")]
    public async Task Nodes_are_called_after_the_first_label_unless_two_share_it(string list, string nodes) =>
        Assert.Equal(nodes.Split(' '), (await ServerList.ReadAsync(list, Resolve, default)).Select(static server => server.Node));

    [Fact]
    public async Task A_directory_that_exists_stays_as_it_is()
    {
        await RunAsync("init", Three);
        Dictionary<string, string> before = Contents();

        (int code, _, string error) = await RunAsync("init", Three, "-dir=cluster/");

        Assert.Equal(1, code);
        Assert.StartsWith("cluster exists already", error, StringComparison.Ordinal);
        Assert.Equal(before, Contents());
    }

    [Fact]
    public async Task An_odd_directory_is_printed_as_one_word() =>
        Assert.Contains(@"renew -dir='it'\''s $x'", (await RunAsync("init", Three, "-dir=it's $x")).Output, StringComparison.Ordinal);

    [Fact]
    public async Task A_renewal_replaces_only_keys_and_certificates_and_keeps_the_names()
    {
        await RunAsync("init", Silent);
        Dictionary<string, string> before = Contents();
        using X509Certificate2 old = X509Certificate2.CreateFromPemFile(PathOf(FirstPair));

        Assert.Equal(0, (await RunAsync("tls", "cert", "renew", "-days=400")).Code);

        using X509Certificate2 renewed = X509Certificate2.CreateFromPemFile(PathOf(FirstPair));
        Assert.Equal(Enumerable.Repeat("server.pem", 3), Contents().Except(before).Select(static file => Path.GetFileName(file.Key)));
        Assert.Equal((old.Subject, old.Issuer, 400), (renewed.Subject, renewed.Issuer, DaysOf(renewed)));
        Assert.NotEqual(old.GetPublicKeyString(), renewed.GetPublicKeyString());
        Assert.True(renewed.MatchesHostname("127.9.0.1") && renewed.MatchesHostname("server.dc1.consul"));
    }

    [Fact]
    public async Task The_certificates_of_a_slow_renewal_end_together()
    {
        await RunAsync("init", Silent);
        var console = new TestConsole { Directory = _directory.Path, Time = new SteppingTime() };

        Assert.Equal(0, await console.RunAsync("tls", "cert", "renew"));

        string[] pairs = Directory.GetFiles(PathOf("cluster/servers"), "server.pem", SearchOption.AllDirectories);
        Assert.Single(pairs.Select(static pair => ClusterFiles.CertificateIn(pair).NotAfter).Distinct());
    }

    [Fact]
    public async Task No_certificate_outlives_the_CA()
    {
        await RunAsync("init", Silent);

        string warning = (await RunAsync("tls", "cert", "renew", "-days=2000000000")).Error;

        using X509Certificate2 root = X509Certificate2.CreateFromPem(Contents()["cluster/consul-agent-ca.pem"]);
        using X509Certificate2 renewed = X509Certificate2.CreateFromPemFile(PathOf(FirstPair));
        Assert.Equal(root.NotAfter, renewed.NotAfter);
        Assert.StartsWith("The CA itself ends on that day", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("servers/127.9.0.3/tls/server.pem", "management.token", "holds no certificate")]
    [InlineData("consul-agent-ca-key.pem", "management.token", "cannot sign for")]
    [InlineData("consul-agent-ca-key.pem", "servers/127.9.0.3/tls/server.pem", "cannot sign for")]
    public async Task A_damaged_file_stops_the_renewal_before_anything_changes(string damaged, string source, string error)
    {
        await RunAsync("init", Silent);
        File.Copy(PathOf($"cluster/{source}"), PathOf($"cluster/{damaged}"), overwrite: true);
        Dictionary<string, string> before = Contents();

        Assert.Contains(error, (await RunAsync("tls", "cert", "renew")).Error, StringComparison.Ordinal);
        Assert.Equal(before, Contents());
    }

    [Fact]
    public async Task A_renewal_without_the_directory_names_the_flag() =>
        Assert.EndsWith("with -dir.\n", (await RunAsync("tls", "cert", "renew")).Error, StringComparison.Ordinal);

    [Fact]
    public async Task Beside_the_package_no_file_has_the_name_of_its_configuration()
    {
        await RunAsync("init", Three, "-beside-package");

        Assert.Equal(["consul.init.hcl"], Contents().Keys.Where(static name => Path.GetExtension(name) == ".hcl")
            .Select(Path.GetFileName).Distinct());
    }

    [Fact]
    public async Task A_new_address_needs_no_cluster_and_can_be_given_twice()
    {
        await RunAsync("init", Three);

        await RunAsync("init", "-readdress-server=10.0.0.1=10.0.0.9");
        Assert.Equal(0, (await RunAsync("init", "-readdress-server=10.0.0.1=10.0.0.9")).Code);

        using var certificate = X509Certificate2.CreateFromPem(Contents()["cluster/servers/10.0.0.9/tls/server.pem"]);
        Assert.True(certificate.MatchesHostname("10.0.0.9"));
        Assert.DoesNotContain(Contents().Values, static text => text.Contains("\"10.0.0.1\"", StringComparison.Ordinal));
    }

    private static int DaysOf(X509Certificate2 certificate) =>
        (certificate.NotAfter.ToUniversalTime() - certificate.NotBefore.ToUniversalTime()).Days;

    private static Task<IReadOnlyList<IPAddress>> Resolve(string host, CancellationToken cancellation)
    {
        string found = host switch
        {
            "a" => "fd00::1 10.0.0.1",
            "b" => "10.0.0.2",
            "c.x" => "10.0.0.3",
            "c.y" => "10.0.0.4",
            "many" => "10.0.0.5 10.0.0.6",
            "own" => "127.0.1.1",
            _ => throw new IOException("unknown"),
        };
        return Task.FromResult<IReadOnlyList<IPAddress>>([.. found.Split(' ').Select(IPAddress.Parse)]);
    }

    private static async Task<string> RefusalAsync(string list) =>
        (await Assert.ThrowsAsync<FormatException>(() => ServerList.ReadAsync(list, Resolve, default))).Message;

    private string PathOf(string name) => Path.Combine(_directory.Path, name);

    private Dictionary<string, string> Contents() => Directory.GetFiles(_directory.Path, "*", SearchOption.AllDirectories)
        .ToDictionary(path => Path.GetRelativePath(_directory.Path, path).Replace('\\', '/'), File.ReadAllText);

    private async Task<(int Code, string Output, string Error)> RunAsync(params string[] words)
    {
        var console = new TestConsole { Directory = _directory.Path };
        return (await console.RunAsync(words), console.Output, console.Error);
    }

    /// <summary>Each reading is a second later than the last.</summary>
    private sealed class SteppingTime : TimeProvider
    {
        private DateTimeOffset _now = DateTimeOffset.UtcNow;

        public override DateTimeOffset GetUtcNow() => _now = _now.AddSeconds(1);
    }
}
