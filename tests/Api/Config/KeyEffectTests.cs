using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;
using Praetor.Api.Cli.Agent;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting.Doctor;
using Praetor.Tests.Tidy;

namespace Praetor.Tests.Config;

/// <summary>
/// Every key has an effect, or the doctor reports it. A key has an effect if its value changes a property of <see cref="AgentConfig"/>
/// that the compiled product reads, other than to check or show it.
/// </summary>
public class KeyEffectTests
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    /// <summary>The features that other keys depend on.</summary>
    private const string Features = """
        {"data_dir": "/nowhere/data", "ports": {"https": 1, "grpc": 2, "grpc_tls": 3}, "connect": {"proxy": "built-in"} }
        """;

    private static readonly string[] s_onlookers = ["DebugConfig", "ConfigRules", "UiRules", "StartupBanner", "UnsupportedSettings"];

    private static readonly string[] s_values =
    [
        "true", "false", "7", "8", """{"port": 7}""", """{"port": 8}""",
        "\"InternalOnly\"", "\"accounts\"", "\"10.128.0.0/9\"",
        .. "7h 8h 7MB 10.0.0.7 fd00::7 10.0.0.0/8 fd00::/64 http://a +a built-in mesh-gateway 640".Split(' ').Select(text => $"\"{text}\""),
    ];

    /// <summary>The other keys without which an item of a list is dropped, or a key is not read.</summary>
    private static readonly (string Key, string Value)[] s_companions =
    [
        ("audit", """{"sink": {"a": {"path": "p", "rotate_bytes": 1} } }"""),
        ("kv_replication.0", """{"prefix": "p", "source_datacenter": "dc2"}"""),
        ("auto_config", """{"enabled": true}"""),
    ];

    private static readonly Lazy<HashSet<MethodBase>> s_called = new(() => [.. CalledMethods()]);
    private static readonly ConcurrentDictionary<string, bool> s_effects = new();
    private static readonly ConcurrentDictionary<Type, PropertyInfo[]> s_read = new();

    [Fact]
    public void Every_key_has_an_effect_or_is_reported_or_refused()
    {
        string[] silent = [.. Leaves().Where(path => !HasEffect(path)
            && !Loads(path).Where(config => AsksForMore(config, path)).DefaultIfEmpty().All(IsReportedOrRefused))];

        Assert.True(silent.Length == 0, string.Join(' ', silent));
    }

    /// <summary>A check's shell is read to be stored, and verify_outgoing is read of another interface.</summary>
    [Slow]
    [Fact]
    public void No_key_with_an_effect_is_called_idle_on_all_agents() => Assert.DoesNotContain(Leaves(), path =>
        !path.EndsWith(".shell", StringComparison.Ordinal) && path != "tls.https.verify_outgoing" && HasEffect(path)
        && Loads(path).SelectMany(IdleKeys.Notes).Any(note => !note.Contains("because only", StringComparison.Ordinal)));

    [Slow]
    [Theory]
    [InlineData("enable_debug", false)]
    [InlineData("dns_config.use_cache", false)]
    [InlineData("disable_update_check", false)]
    [InlineData("http_config.use_cache", true)]
    public void A_key_that_is_only_shown_counts_as_one_without_effect(string path, bool expected) =>
        Assert.Equal(expected, HasEffect(path));

    [Fact]
    public void Every_flag_names_a_source_or_sets_a_key_of_the_schema()
    {
        var flags = new AgentFlags();
        foreach (CliFlag flag in flags.All.Where(flag => flag.Name.Split('-')[0] is not ("dev" or "hcl" or "config")))
        {
            string[] tokens = GoFlagSyntax.Normalise([$"-{flag.Name}=1"], flags.All.ToDictionary(each => each.Name)).Tokens;
            ConfigValue set = flags.ToInput(new System.CommandLine.Command("agent") { flag.Option }.Parse(tokens)).Flags;
            var decoder = new ConfigDecoder();
            decoder.DecodeBlock(set, AgentSchema.Root, "");

            Assert.Equal((flag.Name, 1, 0), (flag.Name, set.Members.Count, decoder.UnknownKeys.Count));
        }
    }

    [Theory]
    [InlineData("""{"enable_debug": true, "cloud": {"client_secret": "s"}}""", "this version lacks the feature: cloud, enable_debug")]
    [InlineData("""{"raft_trailing_logs": 1, "limits": {"rpc_rate": 1}}""", "only servers use the setting: raft_trailing_logs")]
    [InlineData("""{"server": true, "history": {}, "limits": {"rpc_rate": 1}}""", "only client agents use the setting: limits.rpc_rate")]
    [InlineData("""{"check": {"name": "c", "ttl": "1s", "shell": "sh"}}""", "checks run their args directly: shell")]
    public void Harmless_keys_get_a_note_for_their_kind_and_no_warning(string json, string note)
    {
        Assert.Equal([$"No effect, because {note}"], IdleKeys.Notes(ConfigHarness.Good(json)));
        Assert.Empty(ConfigHarness.Warnings(json));
    }

    [Theory]
    [InlineData("enable_central_service_config", "true", "false")]
    [InlineData("autopilot.disable_upgrade_migration", "true", "false")]
    [InlineData("disable_update_check", "true", "false")]
    [InlineData("enable_debug", "false", "true")]
    [InlineData("read_replica", "false", "true")]
    [InlineData("reporting.license.enabled", "false", "true")]
    [InlineData("autopilot.redundancy_zone_tag", "\"\"", "\"zone\"")]
    [InlineData("partition", "\"default\"", "\"other\"")]
    [InlineData("experiments", "[]", """["resource-apis"]""")]
    [InlineData("raft_logstore", """{"backend": "wal"}""", """{"backend": "boltdb"}""")]
    public void A_key_without_effect_is_reported_only_if_it_asks_for_something_else(string key, string asItIs, string other)
    {
        int Findings(string value)
        {
            AgentConfig config = ConfigHarness.Good(OddSettings.Json([(["server"], "true"), (key.Split('.'), value)]));
            return IdleKeys.Notes(config).Count() + config.Keys.Warnings.Count(static each => each.Kind != WarningKind.Advice);
        }

        Assert.Equal((0, 1), (Findings(asItIs), Findings(other)));
    }

    [Fact]
    public void The_defaults_of_development_get_no_note() => Assert.Empty(IdleKeys.Notes(ConfigHarness.Good("{}", dev: true)));

    private static IEnumerable<string> Leaves()
    {
        string[] paths = [.. OddSettings.Keys.Select(key => string.Join('.', key))];
        return paths.Where(path => !paths.Any(other => other.StartsWith(path + ".", StringComparison.Ordinal)));
    }

    /// <summary>A path into a list has no value of its own, and the value of an old key has moved.</summary>
    private static bool AsksForMore(AgentConfig config, string path) =>
        path.StartsWith("raft_boltdb.", StringComparison.Ordinal) ? AsksForMore(config, "raft_logstore")
        : !config.Keys.IsSet(path) || FixedValues.AsksForMore(config.Keys.Root, path);

    private static bool HasEffect(string path) =>
        s_effects.GetOrAdd(path, static path => Loads(path).Select(Seen).Distinct().Skip(1).Any());

    private static bool IsReportedOrRefused(AgentConfig? config) => config is not null && (IdleKeys.Notes(config).Any()
        || config.Keys.Warnings.Exists(each => each.Kind != WarningKind.Advice) || ConfigRules.CheckKeys(config.Keys) is not null);

    /// <summary>A server's configuration for each value of the key's type. Rules between keys are not applied.</summary>
    internal static IEnumerable<AgentConfig> Loads(string path)
    {
        var companions = s_companions.Where(each => path.StartsWith(each.Key + ".", StringComparison.Ordinal));
        foreach (string value in s_values)
        {
            string json = OddSettings.Json([.. companions.Select(each => (each.Key.Split('.'), each.Value)), (path.Split('.'), value)]);
            ConfigWarnings warnings = [];
            if (ConfigSources.Merge(new() { Fragments = [Features, "server = true", json] }, warnings, out ConfigValue merged) is not null)
                continue;
            var keys = new ConfigReader(merged, devMode: false, ConfigHarness.Host, warnings);
            var ports = new PortSettings(keys);
            TlsSettings.ReportValues(keys);
            if (AddressSettings.Read(keys, ports, out AddressSettings? addresses) is null)
                yield return new AgentConfig(keys, ports, addresses!);
        }
    }

    /// <summary>All that the product reads of a value.</summary>
    private static string Seen(object? value) => value switch
    {
        null or ConfigReader => "",
        string or ConfigValue or Enum => $"{value}",
        Core.State.Limits.StateLimits limits => Seen(Core.State.Limits.StateLimit.All.Select(each => limits[each])) + limits.MemoryPercent,
        Core.Mesh.Entries.ConfigEntry entry => Convert.ToHexString(entry.Kind.Encode(entry, hasStatus: false)),
        IDictionary map => Seen(map.Keys) + Seen(map.Values),
        IEnumerable items => $"[{string.Join(',', items.Cast<object>().Select(Seen))}]",
        _ when value.GetType().Namespace!.StartsWith("Praetor", StringComparison.Ordinal) =>
            Seen(s_read.GetOrAdd(value.GetType(), ReadProperties).Select(each => each.GetValue(value))),
        _ => $"{value}",
    };

    private static PropertyInfo[] ReadProperties(Type type) => [.. type.GetProperties(Declared & ~BindingFlags.Static)
        .Where(each => s_called.Value.Contains(each.GetMethod!) && (each.CanWrite || each.PropertyType != type))
        .Where(each => !each.PropertyType.IsByRefLike && each.GetIndexParameters().Length == 0)];

    private static IEnumerable<MethodBase> CalledMethods() =>
        from part in (Type[])[typeof(AgentConfig), typeof(Praetor.Runtime.NoLeaderException), typeof(Core.Backoff)]
        from type in part.Assembly.GetTypes()
        where !s_onlookers.Contains(type.FullName!.Split('+')[0].Split('.')[^1])
        from method in type.GetMembers(Declared).OfType<MethodBase>()
        where method.Name != "PrintMembers"
        from step in CompiledUses.Instructions(method.GetMethodBody()?.GetILAsByteArray() ?? [])
        where step.Code.OperandType == OperandType.InlineMethod
        select type.Module.ResolveMethod(
            step.Token, type.GetGenericArguments(), method.IsGenericMethod ? method.GetGenericArguments() : null)!;
}
