using System.Security.Cryptography;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Plans as JSON. The members of the listed records follow from their properties. What is empty is left out.</summary>
[JsonRecords(
    typeof(ProxyPlan), typeof(PlanPeer), typeof(PlanEntrance), typeof(PlanServerTls), typeof(PlanAccess), typeof(PlanHost),
    typeof(PlanRoute), typeof(PlanShare), typeof(PlanCluster), typeof(PlanRemote), typeof(PlanClientTls), typeof(PlanEndpoint),
    typeof(PlanEnvoy), typeof(PlanUpstream), typeof(PlanCalled), typeof(PlanRedirected), typeof(PlanCertificateFiles), typeof(PlanPod))]
public static partial class PlanJson
{
    /// <summary>Writes a plan as an object.</summary>
    public static void Write(GoJsonWriter json, ProxyPlan plan)
    {
        json.BeginObject();
        WriteMembers(json, plan);
        if (plan.Problems.Count > 0)
            ProblemJson.Write(json, plan.Problems);
        json.EndObject();
    }

    /// <summary>Writes a provider of tokens as an object.</summary>
    public static void Write(GoJsonWriter json, JwtProvider provider) => json.Object(provider, WriteMembers);

    /// <summary>Writes the limits of an entrance as an object.</summary>
    public static void Write(GoJsonWriter json, InstanceRate rates) => InstanceRate.Fields.Write(json, rates, FieldStyle.Shown);

    /// <summary>Writes endpoints as an array.</summary>
    internal static void Write(GoJsonWriter json, ReadOnlySpan<PlanEndpoint> endpoints)
    {
        json.BeginArray();
        foreach (PlanEndpoint endpoint in endpoints)
            json.Object(endpoint, WriteMembers);
        json.EndArray();
    }

    /// <summary>Writes the members of an access into an open object.</summary>
    internal static void WriteAccess(GoJsonWriter json, PlanAccess access) => WriteMembers(json, access);

    /// <summary>Reads what <see cref="WriteAccess"/> wrote.</summary>
    internal static PlanAccess AccessIn(DocumentPart owner) => ReadPlanAccess(owner);

    /// <summary>Returns 128 bits of the hash of what is written, as text.</summary>
    internal static string HashOf(Action<GoJsonWriter> write) =>
        Convert.ToHexStringLower(SHA256.HashData(CompactJson.BytesOf(write)).AsSpan(0, 16));

    private static void WriteMembers(GoJsonWriter json, JwtProvider provider) => provider.Kind.WriteMembers(json, provider);

    private static JwtProvider ReadJwtProvider(DocumentPart part) => (JwtProvider)JwtProvider.Description.Read(part.Members, part.Reader);

    private static void WriteMembers(GoJsonWriter json, AccessLogs logs)
    {
        json.MemberIfTrue("DisableListenerLogs"u8, logs.DisableListenerLogs);
        json.MemberIfNotEmpty("Type"u8, logs.Type);
        json.MemberIfNotEmpty("Path"u8, logs.Path);
        json.MemberIfNotEmpty("JSONFormat"u8, logs.JsonFormat);
        json.MemberIfNotEmpty("TextFormat"u8, logs.TextFormat);
    }

    private static AccessLogs ReadAccessLogs(DocumentPart logs) =>
        new(true, logs.Flag("DisableListenerLogs"), logs.Text("Type"), logs.Text("Path"), logs.Text("JSONFormat"), logs.Text("TextFormat"));

    private static void WriteMembers(GoJsonWriter json, EnvoyExtension extension)
    {
        json.Member("Name"u8, extension.Name);
        json.MemberIfTrue("Required"u8, extension.Required);
        json.MemberIfNotEmpty("Arguments"u8, extension.ArgumentsJson ?? "");
        json.MemberIfNotEmpty("ConsulVersion"u8, extension.ConsulVersion);
        json.MemberIfNotEmpty("EnvoyVersion"u8, extension.EnvoyVersion);
    }

    private static EnvoyExtension ReadEnvoyExtension(DocumentPart extension) => new(
        extension.Text("Name"),
        extension.Flag("Required"),
        extension.Has("Arguments") ? extension.Text("Arguments") : null,
        extension.Text("ConsulVersion"),
        extension.Text("EnvoyVersion"));

    private static void WriteMembers(GoJsonWriter json, PlanListener listener)
    {
        json.Member("Name"u8, listener.Name);
        json.MemberIfTrue("Inbound"u8, listener.IsInbound);
        json.MemberIfNotEmpty("Address"u8, listener.Address);
        json.MemberIfNotEmpty("SecondAddress"u8, listener.SecondAddress);
        json.MemberIfNotZero("Port"u8, listener.Port);
        json.MemberIfNotEmpty("SocketPath"u8, listener.SocketPath);
        json.MemberIfNotEmpty("SocketMode"u8, listener.SocketMode);
        json.MemberIfTrue("Transparent"u8, listener.IsTransparent);
        json.MemberIfNotZero("MaxConnections"u8, listener.MaxConnections);
        json.Items<PlanEntrance>("SharedEntrances"u8, [.. listener.Entrances.Where(listener.SharesPort)], WriteMembers);
        json.Items<PlanEntrance>("Entrances"u8, [.. listener.Entrances.Where(entrance => !listener.SharesPort(entrance))], WriteMembers);
    }

    private static PlanListener ReadPlanListener(DocumentPart listener)
    {
        var read = new PlanListener("", listener.Text("Address"), (int)listener.Number("Port"))
        {
            IsInbound = listener.Flag("Inbound"),
            SecondAddress = listener.Text("SecondAddress"),
            SocketPath = listener.Text("SocketPath"),
            SocketMode = listener.Text("SocketMode"),
            IsTransparent = listener.Flag("Transparent"),
            MaxConnections = listener.Number("MaxConnections"),
            Entrances = [.. listener.Items("SharedEntrances", ReadPlanEntrance), .. listener.Items("Entrances", ReadPlanEntrance)],
        };
        // The name is the id followed by the address.
        string name = listener.Text("Name");
        return read with { Id = name[..Math.Max(0, name.Length - read.Name.Length)] };
    }
}
