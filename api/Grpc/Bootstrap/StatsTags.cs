using System.Text.Json.Nodes;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Bootstrap;

/// <summary>
/// The tags of Envoy's metrics (dataplane 3). Envoy cuts the first group of an expression out of a metric's name, and takes the second as
/// the tag's value. The expressions keep to what ECMAScript and RE2 have in common.
/// </summary>
internal static class StatsTags
{
    private const string Key = "envoy_stats_tags";
    private const string Word = "[^.]+";

    // Forms of names (dataplane 4): <part> is a word, [...] may be absent, (...) is absent if it can be, {part ...} is several words,
    // * is the rest of a word, and & up to two words. Envoy tries each expression on each metric of a new cluster, and each wrong guess
    // costs a pass over the name. So an expression tells apart only what its part needs.
    private const string Names = "[<service_subset>.]<service>.<namespace>.(<partition>.)<datacenter>";
    private const string Domain = ".<routing_type>.<trust_domain>";
    private const string OwnDomain = ".internal*.<trust_domain>.consul.";
    private const string Target = "&<service>.<namespace>.<datacenter>";
    private const string Cluster = "{full_target {target " + Target + "}" + Domain + "}.consul.";
    private const string PeerCluster = "<service>.[<namespace>.]<peer>.external.<trust_domain>.consul.";
    private const string Upstream = "<service>[.<namespace>][.<partition>].<datacenter>.";
    private const string PeerUpstream = "<service>[.<namespace>].<peer>.";

    private const string OfCluster = @"^cluster\.";
    private const string OfAnyCluster = OfCluster + "(?:passthrough~)?";
    private const string OfUpstream = @"^(?:tcp|http)\.upstream\.";
    private const string OfAnyUpstream = @"^(?:tcp|http)\.upstream(?:_peered)?\.";

    public static JsonObject Of(BootstrapRequest request, BootstrapSettings settings, Action<string> warn)
    {
        List<string> given = settings.Texts(Key);
        if (settings.Object("envoy_stats_config_json") is { } own)
        {
            if (given.Count > 0 || request.OmitsDeprecatedTags)
                warn($"{Key} and -omit-deprecated-tags have no effect beside envoy_stats_config_json");
            return own;
        }

        var tags = new JsonArray();
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (string[] tag in given.Select(static text => text.Split('=', 2)))
        {
            if (tag[0].Length == 0)
                throw BootstrapSettings.Wrong(Key, "a tag has no name");
            if (!Add(tag[0].ToLowerInvariant(), "fixed_value", tag is [_, string value] ? value : "1"))
                warn($"{Key} has a tag twice; the first one counts");
        }

        AddNames("consul.destination.", OfAnyCluster);
        AddParts("consul.destination.", OfAnyCluster, Names + OwnDomain, "partition");
        AddParts("consul.destination.", OfAnyCluster, Target + OwnDomain, "datacenter");
        AddParts("consul.destination.", OfCluster, PeerCluster, "peer");
        AddParts("consul.destination.", OfAnyCluster, Cluster, "routing_type trust_domain target full_target");
        AddParts("consul.upstream.", OfAnyUpstream, Upstream, "service");
        AddParts("consul.upstream.", OfUpstream, Upstream, "datacenter");
        AddParts("consul.upstream.", @"^(?:tcp|http)\.upstream_peered\.", PeerUpstream, "peer");
        AddParts("consul.upstream.", OfAnyUpstream, Upstream, "namespace");
        AddParts("consul.upstream.", OfUpstream, Upstream, "partition");
        if (!request.OmitsDeprecatedTags)
        {
            AddNames("consul.", OfCluster);
            AddParts("consul.", OfCluster, Target + OwnDomain, "datacenter");
            AddParts("consul.", OfCluster, Cluster, "routing_type trust_domain target full_target");
        }

        Add("local_cluster", "fixed_value", request.Service);
        Add("consul.source.service", "fixed_value", request.Service);
        Add("consul.source.namespace", "fixed_value", EnvoyBootstrap.Default);
        Add("consul.source.partition", "fixed_value", EnvoyBootstrap.Default);
        Add("consul.source.datacenter", "fixed_value", request.Datacenter);
        return Message(("stats_tags", tags), ("use_all_default_tags", true));

        void AddNames(string prefix, string start)
        {
            AddParts(prefix, start, "[<custom_hash>~]" + Target + Domain + ".consul.", "custom_hash");
            AddParts(prefix, start, "[<custom_hash>~]" + Names + Domain + ".consul.", "service_subset service");
            AddParts(prefix, start, Names + Domain + ".consul.", "namespace");
        }

        void AddParts(string prefix, string start, string form, string parts)
        {
            foreach (string part in parts.Split(' '))
                Add(prefix + part, "regex", $"{start}({Expression(form, part)})");
        }

        // Prometheus refuses a metric that has a label twice.
        bool Add(string name, string kind, string value)
        {
            bool isNew = names.Add(name);
            if (isNew)
                tags.Add((JsonNode)Message(("tag_name", name), (kind, value)));
            return isNew;
        }
    }

    /// <summary>Returns the expression for a form, in which only the wanted part is a group.</summary>
    private static string Expression(string form, string wanted)
    {
        string expression = "";
        var ends = new List<string>();
        for (int at = 0; at < form.Length; at++)
        {
            char sign = form[at];
            bool isWanted = false;
            if (sign is '<' or '{')
            {
                int end = form.IndexOf(sign == '<' ? '>' : ' ', at);
                (isWanted, at) = (form[(at + 1)..end] == wanted, end);
            }

            expression += sign switch
            {
                '<' => isWanted ? $"({Word})" : Word,
                '{' => isWanted ? "(" : "",
                '}' => ends[^1],
                '[' or '(' => "(?:",
                ']' => ")?",
                ')' => ")??",
                '&' => $@"(?:{Word}\.){{0,2}}?",
                '.' => @"\.",
                '*' => "[^.]*",
                _ => sign.ToString(),
            };
            if (sign == '{')
                ends.Add(isWanted ? ")" : "");
            else if (sign == '}')
                ends.RemoveAt(ends.Count - 1);
        }

        return expression;
    }
}
