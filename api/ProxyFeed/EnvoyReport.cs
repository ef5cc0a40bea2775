using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.ProxyFeed;

/// <summary>The stream of one Envoy, as far as reports need it. Thread-safe.</summary>
internal interface IEnvoyStream
{
    /// <summary>The id of the proxy.</summary>
    string Id { get; }

    /// <summary>The node that the proxy is registered on.</summary>
    string Node { get; }

    /// <summary>The token of the stream. Secret.</summary>
    string Token { get; }

    /// <summary>Such as 1.35.2; empty if Envoy has not sent it.</summary>
    string Version { get; }

    DateTimeOffset Since { get; }

    /// <summary>What is left out of its configuration, or keeps it from being built.</summary>
    IReadOnlyList<ProxyProblem> Problems { get; }

    /// <summary>Why the agent has ended the stream. Null while it is open, and empty if Envoy or the network has ended it.</summary>
    string? EndCause { get; }

    /// <summary>Changes whenever problems or status may have, but not for endpoints that are sent and accepted. Cheap.</summary>
    int Revision { get; }

    IReadOnlyList<XdsStatus> Status();
}

/// <summary>What an agent reports to the leader about one Envoy (mesh 14). Its size is bounded.</summary>
internal static class EnvoyReport
{
    /// <summary>The id of the proxy follows.</summary>
    public const string Path = "/v1/internal/mesh/envoy/";

    private const int MaxNames = 50;
    private const int MaxNameLength = 128;
    private const int MaxTexts = 20;
    private const int MaxServices = 200;

    private static readonly string[] s_types = ["secrets", "clusters", "endpoints", "listeners", "routes"];

    /// <summary>Returns the report as JSON.</summary>
    public static byte[] Of(IEnvoyStream envoy, IReadOnlyList<XdsStatus> status, string agent) => CompactJson.BytesOf(json =>
    {
        string? end = envoy.EndCause;
        json.BeginObject();
        json.Member("Connected"u8, end is null);
        json.Member("Agent"u8, agent);
        json.MemberIfNotEmpty("Version"u8, envoy.Version);
        json.Member("Since"u8, GoTime.Format(envoy.Since));
        json.Name("Counts"u8);
        json.ObjectList(status, each =>
        {
            json.Member("Type"u8, s_types[(int)each.Type]);
            json.Member("Accepted"u8, each.Accepted.Count);
            json.Member("Pending"u8, each.Pending.Count);
            json.Member("Refused"u8, each.Refused.Count);
            json.Member("Missing"u8, each.Missing.Count);
        });
        json.Name("Services"u8);
        json.StringListOrEmpty(ServicesOf(status));
        json.Name("Details"u8);
        WriteDetails(json, envoy, status, end);
        json.EndObject();
    });

    private static void WriteDetails(GoJsonWriter json, IEnvoyStream envoy, IReadOnlyList<XdsStatus> status, string? end)
    {
        // Envoy has the token in its bootstrap, and can quote it.
        string Safe(string words) =>
            XdsRefusal.Clean(envoy.Token.Length > 0 ? words.Replace(envoy.Token, "<hidden>", StringComparison.OrdinalIgnoreCase) : words);

        json.BeginObject();
        json.MemberIfNotEmpty("EndCause"u8, end is { Length: > 0 } ? XdsRefusal.Clean(end) : "");
        ProblemJson.Write(json, [.. envoy.Problems.Take(MaxTexts).Select(static each => each with { Text = XdsRefusal.Clean(each.Text) })]);
        WriteNames(json, "Accepted"u8, status, static each => each.Accepted);
        WriteNames(json, "Pending"u8, status, static each => each.Pending);
        WriteNames(json, "Missing"u8, status, static each => each.Missing);
        json.Name("Refused"u8);
        json.BeginArray();
        int left = MaxTexts;
        // Listeners before clusters: one fault of TLS can have all clusters refused.
        foreach (XdsStatus each in status.Reverse())
        {
            foreach (XdsRefusal refusal in each.Refused.Take(left))
            {
                left--;
                json.BeginObject();
                json.Member("Type"u8, s_types[(int)each.Type]);
                json.Member("Name"u8, Short(refusal.Name));
                json.Member("Words"u8, Safe(refusal.Words));
                json.EndObject();
            }
        }

        json.EndArray();
        json.EndObject();
    }

    private static void WriteNames(
        GoJsonWriter json, ReadOnlySpan<byte> member, IReadOnlyList<XdsStatus> status, Func<XdsStatus, IReadOnlyList<string>> namesOf)
    {
        json.Name(member);
        json.BeginObject();
        foreach (XdsStatus each in status.Where(each => namesOf(each).Count > 0))
        {
            json.Name(s_types[(int)each.Type]);
            json.StringList([.. namesOf(each).Take(MaxNames).Select(Short)]);
        }

        json.EndObject();
    }

    /// <summary>The services that a reader must be able to read. An empty name stands for all.</summary>
    private static string[] ServicesOf(IReadOnlyList<XdsStatus> status)
    {
        string[] services = [.. status.Where(static each => each.Type == XdsType.Cluster)
            .SelectMany(static each => each.Accepted.Concat(each.Pending).Concat(each.Refused.Select(static refusal => refusal.Name)))
            .Select(LiveReports.ServiceOf).OfType<string>().Distinct().Take(MaxServices + 1)];
        return services.Length > MaxServices || Array.Exists(services, static service => service.Length > MaxNameLength) ? [""] : services;
    }

    /// <summary>Without the trust domain, which is most of a cluster's name. Envoy chooses the names that are missing.</summary>
    private static string Short(string name)
    {
        int end = name.IndexOf(".internal.", StringComparison.Ordinal) is >= 0 and int domain ? domain : name.Length;
        return end <= MaxNameLength ? name[..end] : name[..(MaxNameLength - (char.IsLowSurrogate(name[MaxNameLength]) ? 1 : 0))] + "...";
    }
}
