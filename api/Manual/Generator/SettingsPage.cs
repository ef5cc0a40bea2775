using System.Net;
using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Core.State.Limits;
using static Praetor.Api.Manual.Generator.DeclaredSetting;

namespace Praetor.Api.Manual.Generator;

/// <summary>Makes the manual's page of settings from their declarations. The defaults are those that the agent really has.</summary>
internal static class SettingsPage
{
    private const string TopLevel = "Top level";

    private static readonly AgentConfig s_client = Load("{}");
    private static readonly AgentConfig s_server = Load("server = true");
    private static readonly AgentConfig s_dev = Load("{}", dev: true);

    private static readonly Dictionary<string, string> s_notes = new()
    {
        ["autopilot"] = "A new cluster begins with these values. Later, change them with `praetor operator autopilot set-config`.",
        ["tls"] = "An interface takes from `defaults` what it does not set. Turning TLS on or off needs a restart.",
    };

    /// <summary>Returns the text of the page.</summary>
    public static string Text()
    {
        var page = new Markdown();
        page.Block("# Settings");
        page.Paragraph("""
            These are the keys of an agent's [configuration](../Guides/configuration.md). A dot stands for a block: `ports.http` is
            `ports { http = 8500 }`. `{a,b}` stands for each of the choices. A duration is a text such as `"90s"` or `"1h30m"`, and a size
            is a number of bytes or a text such as `"64MB"`. Addresses may be [templates](addresses.md#templates).
            `praetor reload` applies the keys that say "yes"; the others need a restart. [Backups](backups.md) has the keys inside
            `snapshot_agent`.
            """);
        DeclaredSetting[] all = [.. DeclaredSetting.All, .. StateLimit.All.Select(static limit => new DeclaredSetting(
            $"limits.state.{limit.Name}", "", $"`{limit.Default}`", $"Most {limit.Counted}; 0 means no limit."))];
        foreach (IGrouping<string, DeclaredSetting> block in all.OrderBy(static each => each.Key, StringComparer.Ordinal)
            .GroupBy(static each => each.Key.Split('.') is [var first, _, ..] ? first : TopLevel)
            .OrderBy(static block => block.Key, StringComparer.Ordinal))
        {
            page.Block($"## {block.Key}");
            if (s_notes.TryGetValue(block.Key, out string? note))
                page.Paragraph(note);
            page.Table("key | type | default | reload | meaning", block.Select(Row));
        }

        AddBlocks(page, [.. all.Select(static each => each.Key)]);
        page.Block("## Old keys");
        page.Paragraph("These still work, with a warning.");
        page.Table("old | new", DeprecatedKeys.All.Select(static each => $"`{each.Old}` | `{each.New}`"));
        page.Block("## Keys without effect");
        page.Paragraph("""
            These are accepted so that Consul's files load. The log or `praetor doctor` says why one has no effect. A network segment, or
            a `raft_protocol` other than 3, stops the start.
            """);
        page.Paragraph(Names(Leaves(AgentSchema.Root, "").Select(static each => each.Key).Except(
            [.. all.SelectMany(static each => Markdown.Expand(each.Key)), .. DeprecatedKeys.All.Select(static each => each.Old)])));

        return page.ToString();
    }

    /// <summary>Loads a configuration on a made-up host, so that the page is the same wherever it is made.</summary>
    private static AgentConfig Load(string settings, bool dev = false)
    {
        HostFacts host = new("host1", static () =>
            [new HostAddress("lo", IPAddress.Loopback, 8, false), new HostAddress("eth0", IPAddress.Parse("10.1.2.3"), 24, true)]);
        var input = new ConfigInput { DevMode = dev, Fragments = ["""{"data_dir":"/nowhere/data"}""", settings] };
        return ConfigLoader.Load(input, host).Config!;
    }

    private static void AddBlocks(Markdown page, string[] keys)
    {
        page.Block("## Fields of blocks");
        page.Paragraph("[Services](fields/service.md) and [checks](fields/check.md) have pages of their own.");
        Queue<string> blocks = new(keys.Where(static key => !key.Contains('{') && key is not ("services" or "checks"))
            .Where(static key => FieldOf(key).Block is not null));
        while (blocks.TryDequeue(out string? key))
        {
            (string Key, ConfigField Field)[] fields = [.. Leaves(FieldOf(key).Block!, "")];
            page.Block($"### {key}");
            page.List(fields.GroupBy(static each => TypeOf(each.Field, null), static each => each.Key)
                .Select(static same => $"{same.Key}: {Names(same)}"));
            foreach ((string inner, _) in fields.Where(static each => each.Field.Block is not null))
                blocks.Enqueue($"{key}.{inner}");
        }
    }

    private static string Row(DeclaredSetting setting)
    {
        string key = Markdown.Expand(setting.Key).First(), reload = ReloadableKeys.Contains(key) ? "yes" : "";
        return $"`{setting.Key}` | {TypeOf(FieldOf(key), setting.Type)} | {DefaultOf(setting)} | {reload} | {setting.Help}";
    }

    private static string DefaultOf(DeclaredSetting setting)
    {
        if (setting.Default.Length > 0)
            return setting.Default;
        string Value(AgentConfig config) => setting.ValueIn(config) is [_, ..] text ? $"`{WithUnit(setting, text)}`" : "";
        string client = Value(s_client), server = setting.Key == "server" ? client : Value(s_server), dev = Value(s_dev);
        return client + (server == client ? "" : $"; on servers {server}") + (dev == server ? "" : $"; with `-dev` {dev}");
    }

    private static string WithUnit(DeclaredSetting setting, string value) =>
        FieldOf(Markdown.Expand(setting.Key).First()).IsSize && long.TryParse(value, out long bytes) ? $"{bytes >> 20}MB" : value;

    private static string TypeOf(ConfigField field, Type? property) => field.Type switch
    {
        ConfigType.String => field.IsSize ? "size" : property == typeof(TimeSpan) ? "duration" : "text",
        ConfigType.Bool => "boolean",
        ConfigType.Int or ConfigType.Uint => "integer",
        ConfigType.Float => "number",
        ConfigType.StringList => "list of texts",
        ConfigType.StringMap => "map of texts",
        ConfigType.ListMap => "map of lists",
        ConfigType.BlockList or ConfigType.OpaqueList => "list of blocks",
        ConfigType.BlockMap => "map of blocks",
        _ => "block",
    };

    private static IEnumerable<(string Key, ConfigField Field)> Leaves(ConfigBlock block, string prefix) => block.Fields
        .Where(field => block != AgentSchema.Root || field.Name is not ("service" or "check"))
        .SelectMany(field => field.Type == ConfigType.Block
            ? Leaves(field.Block!, $"{prefix}{field.Name}.")
            : [(prefix + field.Name, field)]);

    private static string Names(IEnumerable<string> keys) =>
        string.Join(", ", keys.Order(StringComparer.Ordinal).Select(static key => $"`{key}`"));
}
