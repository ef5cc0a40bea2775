using System.Text;
using Praetor.Api.Cli;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Cli.Terminal;

/// <summary>Commands say on standard error what they ignore (cli 5.1).</summary>
public sealed class IgnoredInputTests : IDisposable
{
    private const string Web = """service { name = "web" }""";
    private const string Hidden = "hides the lines after it, because CR alone ends no line";

    /// <summary>These use the words after their flags, or check a flag before they refuse them.</summary>
    private static readonly string[] s_withArguments =
    [
        "acl bootstrap", "acl explain", "acl set-agent-token", "agent", "config write", "connect envoy", "connect explain", "event",
        "evict", "exec", "force-leave", "health", "init", "intention", "join", "kv", "lock", "operator feature", "operator state", "rtt",
        "services deregister", "services register", "snapshot", "troubleshoot proxy", "validate", "watch",
    ];

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(Web + """ check { name = "c", service_id = "web", ttl = "1s" }""", "a check outside a service is ignored")]
    [InlineData(Web + """ checks = [{ name = "c", ttl = "1s" }]""", "checks is ignored, because this command reads only service and")]
    [InlineData(Web + """ log_level = "debug" """, "file.hcl: log_level is ignored")]
    [InlineData("""service { name = "web", token = "s3cret" }""", "the token in the service \"web\" is ignored")]
    [InlineData("""service { name = "web", checks = [{ ttl = "1s", token = "s3cret" }] }""", "the token in the service")]
    [InlineData("""service { name = "web", port = 1, connect { sidecar_service { token = "s3cret" } } }""", "the token in the service")]
    [InlineData("""{"service": {"name": "db"}, "service": {"name": "web"}}""", "\"service\" at 1:2 is ignored: it is set again at 1:29")]
    [InlineData(Web + "\r# the database\rservice { name = \"db\" }", Hidden)]
    public async Task A_part_of_a_service_file_that_is_not_used_is_named_and_the_service_is_sent(string file, string warning)
    {
        foreach ((string verb, string done) in new[] { ("register", "Registered"), ("deregister", "Deregistered") })
        {
            (int code, TestConsole console) = await RunAsync($"services {verb} FILE", file);

            Assert.Equal((0, $"{done} service: web\n"), (code, console.Output));
            Assert.Contains(warning, console.Error, StringComparison.Ordinal);
            Assert.DoesNotContain("s3cret", console.Error, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("services register FILE", "")]
    [InlineData("services deregister FILE", "# nothing\n")]
    [InlineData("kv import @FILE", "[]")]
    [InlineData("intention create -file", "")]
    public async Task A_command_with_nothing_to_do_says_so_and_succeeds(string line, string file)
    {
        (int code, TestConsole console) = await RunAsync(line, file);

        Assert.Equal((0, ""), (code, console.Output));
        Assert.EndsWith("so nothing is done\n", console.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kv import @FILE", """[{"key": "a", "vaule": "MQ=="}]""", "the field \"vaule\" is ignored")]
    [InlineData("kv import @FILE", """[{"key": "a"}] [{"key": "b"}]""", "what follows the first JSON value is ignored")]
    [InlineData("connect ca set-config -config-file=FILE", """{"Config": {}, "Provder": "vault"}""", "field \"Provder\" is ignored")]
    [InlineData("acl auth-method create -name=a -type=jwt -config=@FILE", "{} {}", "what follows the first JSON value is ignored")]
    [InlineData("config write FILE", "kind = \"mesh\"\r# strict\rtls {}", Hidden)]
    [InlineData("config write FILE", "kind = \"service-defaults\"\nname = \"a\"\nname = \"b\"", "\"name\" at 2:1 is ignored")]
    [InlineData("config write FILE", "kind = \"service-defaults\"\nname = \"a\"\nprotocol =", "no value follows the = at 3:10")]
    [InlineData("acl policy create -name=a -rules=@FILE", "acl = \"read\"\r# no more\rkey \"a\" { policy = \"deny\" }", Hidden)]
    [InlineData("acl policy create -name=a -rules=@FILE", "servce \"a\" { policy = \"deny\" }", "\"servce\" at 1:1 is ignored")]
    [InlineData("acl policy create -name=a -rules=@FILE", """service "a" { policy = "read", intention = "write" }""", "no field of")]
    [InlineData("acl explain -rules=@FILE acl:read", "// all\racl = \"read\"", Hidden)]
    [InlineData("acl role create -name=a -templated-policy-file=FILE", "# dns\rTemplatedPolicy \"builtin/dns\" {}", Hidden)]
    [InlineData("snapshot agent -interval=0 -config-file=FILE", "retain = 3", "retain is ignored")]
    [InlineData("catalog sync -status-addr=refused -config-file=FILE", "log_level = \"debug\"", "log_level is ignored")]
    [InlineData("validate FILE", "data_dir = \"/tmp\", bind_addr = \"127.0.0.1\"\r# on\racl { enabled = true }", Hidden)]
    public async Task A_part_of_another_file_that_is_not_used_is_named(string line, string file, string warning) =>
        Assert.Contains(warning, (await RunAsync(line, file)).Console.Error, StringComparison.Ordinal);

    [Theory]
    [InlineData("services register FILE", "# web\r\nservice { name = \"web\", meta { token = \"a\" } }\r\n# one\r# two\r")]
    [InlineData("services register FILE", "service {\rname = \"web\"\r/* one\rtwo */\rtags = [\"a\"]\rtags = [\"b\"]\r}\r")]
    [InlineData("services register FILE", "services { name = \"a\" } services { name = \"b\" }")]
    [InlineData("kv import @FILE", """[{"Key": "a", "Flags": 0, "Value": "MQ==", "LockIndex": 0, "CreateIndex": 1, "ModifyIndex": 1}] """)]
    [InlineData("acl policy create -name=a -rules=@FILE", """Service "a" { policy = "read", intentions = "write" } mesh = "read" """)]
    [InlineData("acl policy create -name=a -rules=@FILE", """{"key": [{"a": [{"policy": "read"}]}], "node": {"policy": "read"}}""")]
    [InlineData("services register -name=web -tag=a -tag=b -meta=a=1 -meta=b=2 -port=1 -port=1 -token=a -token=b", "")]
    [InlineData("kv put -cas -modify-index=1 a", "")]
    [InlineData("kv get -stale -keys -separator=- a", "")]
    public async Task What_is_used_gets_no_warning(string line, string file)
    {
        (int code, TestConsole console) = await RunAsync(line, file);

        Assert.Equal((0, ""), (code, console.Error));
    }

    [Theory]
    [InlineData("services register -port=80 FILE", "-port has no effect with files")]
    [InlineData("services register -datacenter=dc2 -name=web", "-datacenter has no effect")]
    [InlineData("services register -stale -name=web", "-stale has no effect")]
    [InlineData("services register -name=a -name=web", "-name is given several times")]
    [InlineData("services register -token=a -token-file=FILE -name=web", "-token has no effect beside -token-file")]
    [InlineData("services register -tls-server-name=a -name=web", "-tls-server-name has no effect, because the agent's address has no")]
    [InlineData("kv put -modify-index=1 a", "-modify-index has no effect without -cas")]
    [InlineData("kv put -cas -acquire -session=s a", "-acquire has no effect beside -cas")]
    [InlineData("kv put -session=s a", "-session has no effect")]
    [InlineData("kv get -recurse -separator=- a", "-separator has no effect with -recurse")]
    [InlineData("intention create -deny -file FILE", "-deny has no effect with -file")]
    [InlineData("acl token create -var=name:a -policy-name=a", "-var has no effect without -templated-policy")]
    [InlineData("acl token read -self -accessor-id=a", "-accessor-id has no effect with -self")]
    [InlineData("acl policy delete -id=a -name=b", "-name has no effect beside -id")]
    [InlineData("acl auth-method create -name=a -type=jwt -kubernetes-host=a", "-kubernetes-host has no effect")]
    [InlineData("login -method=a -token-sink-file=FILE -bearer-token-file=FILE -token=a", "-token has no effect")]
    [InlineData("connect proxy -sidecar-for=web -upstream=db:1", "-upstream has no effect for a registered proxy")]
    [InlineData("lock -timeout=1s -try=2s a true", "-try has no effect beside -timeout")]
    [InlineData("top -views -limit=1", "-limit has no effect with -views")]
    [InlineData("snapshot inspect -kvfilter=a FILE", "-kvfilter has no effect without -kvdetails")]
    [InlineData("snapshot save -append-filename=node FILE", "-append-filename ignores \"node\"")]
    [InlineData("tls ca create -additional-name-constraint=a", "has no effect without -name-constraint")]
    [InlineData("tls cert create -server -additional-ipaddress=a.b", "\"a.b\" is ignored, because it is no IP address")]
    public async Task A_flag_without_effect_is_named(string line, string warning) =>
        Assert.Contains(warning, (await RunAsync(line, Web)).Console.Error, StringComparison.Ordinal);

    [Fact]
    public async Task Flags_after_a_stray_word_are_said_to_be_ignored_and_are_not_shown()
    {
        (int code, TestConsole console) = await RunAsync("version now -token=s3cret", "");

        Assert.Equal(0, code);
        Assert.Equal("Warning: this command takes no arguments, and ignores the last 2 words, also the flags among them\n", console.Error);
    }

    [Fact]
    public async Task Every_command_without_arguments_refuses_a_stray_word_or_warns_of_it()
    {
        List<string> silent = [];
        foreach (string path in PathsBelow("").Where(static path => !Array.Exists(s_withArguments, name => IsAt(path, name))))
        {
            // With an empty list of ports, that command would dial the usual ones.
            string flags = path == "troubleshoot ports" ? " -ports=none" : "";
            (_, TestConsole console) = await RunAsync($"{path}{flags} stray", "");
            string firstLine = console.Error.Split('\n')[0];
            if (!firstLine.Contains("arguments", StringComparison.Ordinal) && !firstLine.Contains("args", StringComparison.Ordinal))
                silent.Add($"{path}: {firstLine}");
        }

        Assert.Empty(silent);
    }

    [Fact]
    public async Task Validate_refuses_a_service_file_alone_and_says_how_to_check_it()
    {
        (int code, TestConsole console) = await RunAsync("validate FILE", Web);

        Assert.Equal((1, ""), (code, console.Output));
        Assert.StartsWith("Config validation failed: data_dir cannot be empty\n", console.Error, StringComparison.Ordinal);
        Assert.Contains("consul validate /etc/consul.d FILE", console.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"keys": [{"kty": "RSA"}, {"kty": "oct", "k": "YQ"}]}""", true)]
    [InlineData("""{"keys": [{"kty": "RSA"}]}""", false)]
    [InlineData("""{"keys": [1]}""", false)]
    [InlineData("no JSON", false)]
    public async Task A_JWT_provider_with_a_shared_secret_is_written_with_a_warning(string keys, bool isWarned)
    {
        string encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes(keys));

        (int code, TestConsole console) = await RunAsync("config write FILE",
            $$"""Kind = "jwt-provider", Name = "a", JSONWebKeySet { Local { JWKS = "{{encoded}}" } }""");

        Assert.Equal((0, "Config entry written: jwt-provider/a\n"), (code, console.Output));
        Assert.Equal(isWarned, console.Error.Contains("refuses every token that is signed with HS256", StringComparison.Ordinal));
    }

    private static bool IsAt(string path, string command) => $"{path} ".StartsWith($"{command} ", StringComparison.Ordinal);

    private static IEnumerable<string> PathsBelow(string path) => ConsulCommands.Tree().Below(path)
        .Select(each => $"{path} {each.Name}".Trim())
        .SelectMany(static found => ConsulCommands.Tree().Find(found)!.Create() is GroupCommand ? PathsBelow(found) : [found]);

    /// <summary>FILE in the line is a file with the given text.</summary>
    private async Task<(int Code, TestConsole Console)> RunAsync(string line, string file)
    {
        string path = Path.Join(_directory.Path, "file.hcl");
        await File.WriteAllTextAsync(path, file, TestContext.Current.CancellationToken);
        await using var agent = new FakeAgent();
        agent.Answer("PUT /v1/agent/service/register", "").Answer("PUT /v1/agent/service/deregister/web", "");
        agent.Answer("PUT /v1/kv/a", "true").Answer("PUT /v1/config", "true").Answer("PUT /v1/acl/policy", "{}");
        var console = new TestConsole(("CONSUL_HTTP_ADDR", agent.Address)) { Directory = _directory.Path };
        string[] words = Array.ConvertAll(line.Split(' '), word => word.Replace("FILE", path, StringComparison.Ordinal));
        return (await console.RunAsync(words), console);
    }
}
