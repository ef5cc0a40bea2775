using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Catalog;

/// <summary>Decodes the bodies of catalog/register and catalog/deregister (http-agent 5.2, 5.3). No state.</summary>
public static partial class CatalogBodies
{
    /// <summary>Decodes a registration.</summary>
    /// <exception cref="GoJsonException">The body does not decode.</exception>
    public static RegisterBody ReadRegister(ReadOnlySpan<byte> body)
    {
        var json = new GoJsonReader(body);
        var given = new RegisterBody();
        if (!json.BeginObject("structs.RegisterRequest"))
            return given;
        string peer = "";
        while (json.NextField(out string name))
        {
            switch (name)
            {
                case "datacenter": given.Datacenter = json.ReadString(given.Datacenter); break;
                case "id": given.Node = given.Node with { Id = json.ReadString(given.Node.Id) }; break;
                case "node": given.Node = given.Node with { Name = json.ReadString(given.Node.Name) }; break;
                case "address": given.Node = given.Node with { Address = json.ReadString(given.Node.Address) }; break;
                case "taggedaddresses": given.Node = given.Node with { TaggedAddresses = json.ReadStringMap() }; break;
                case "nodemeta": given.Node = given.Node with { Meta = json.ReadStringMap() }; break;
                case "locality": given.Node = given.Node with { Locality = RecordBodies.ReadLocality(ref json) }; break;
                case "skipnodeupdate": given.SkipNodeUpdate = json.ReadBool(given.SkipNodeUpdate); break;
                case "lease": given.LeaseText = json.ReadString(given.LeaseText); break;
                case "service": ReadService(ref json, given); break;
                case "check": given.Check = ReadCheck(ref json, given); break;
                case "checks": ReadChecks(ref json, given); break;
                case "peername": peer = json.ReadString(peer); break;
                case "token": json.ReadString(); break;
                case "createindex" or "modifyindex": json.ReadULong(); break;
                default: json.UnknownField(); break;
            }
        }

        given.HasPeer |= peer.Length > 0;
        return given;
    }

    /// <summary>Decodes a deregistration.</summary>
    /// <exception cref="GoJsonException">The body does not decode.</exception>
    public static DeregisterBody ReadDeregister(ReadOnlySpan<byte> body)
    {
        var json = new GoJsonReader(body);
        return ReadRemoval(ref json, new DeregisterBody("", "", "", "", ""));
    }

    [Mapping(GoType = "DeregisterRequest")]
    private static partial DeregisterBody ReadRemoval(ref GoJsonReader json, DeregisterBody given);

    private static void OtherOfRemoval(ref GoJsonReader json, string name)
    {
        if (name is not ("token" or "address"))
            json.UnknownField();
        json.ReadString();
    }

    /// <summary>A service as the catalog holds it.</summary>
    internal static void ReadService(ref GoJsonReader json, RegisterBody given)
    {
        if (ReadNodeService(ref json, given) is not { } service)
            return;
        given.HasPeer |= service.PeerName.Length > 0;
        given.Service = service.PeerName.Length > 0 ? service with { PeerName = "" } : service;
    }

    /// <summary>A check as the catalog holds it; null if the value is null.</summary>
    internal static CheckRecord? ReadCheck(ref GoJsonReader json, RegisterBody? given)
    {
        CheckRecord? check = RecordBodies.ReadCheck(ref json);
        if (check is not { PeerName.Length: > 0 })
            return check;
        given?.HasPeer = true;
        return check with { PeerName = "" };
    }

    [Mapping(Except = "Node")]
    private static partial ServiceRecord? ReadNodeService(ref GoJsonReader json, RegisterBody given);

    /// <summary>The rules must know whether weights were given.</summary>
    private static ServiceWeights WeightsOfNodeService(ref GoJsonReader json, RegisterBody given)
    {
        given.Weights = RecordBodies.ReadWeights(ref json);
        return ServiceWeights.Default;
    }

    /// <summary>The Connect block: Native counts, a sidecar is only looked at, the rest is passed over.</summary>
    private static bool ConnectNativeOfNodeService(ref GoJsonReader json, RegisterBody given)
    {
        bool native = false;
        if (!json.BeginObject("structs.ServiceConnect"))
            return native;
        while (json.NextField(out string name))
        {
            switch (name)
            {
                case "native": native = json.ReadBool(native); break;
                case "sidecarservice" or "sidecar_service": given.Sidecar = ReadSidecar(ref json); break;
                default: json.SkipValue(); break;
            }
        }

        return native;
    }

    private static SidecarFacts? ReadSidecar(ref GoJsonReader json)
    {
        if (!json.BeginObject("structs.ServiceDefinition"))
            return null;
        bool hasId = false;
        bool isNested = false;
        while (json.NextField(out string name))
        {
            switch (name)
            {
                case "id": hasId = json.ReadString().Length > 0; break;
                case "connect": isNested = HoldsSidecar(ref json); break;
                default: json.SkipValue(); break;
            }
        }

        return new SidecarFacts(hasId, isNested);
    }

    private static bool HoldsSidecar(ref GoJsonReader json)
    {
        bool holds = false;
        if (!json.BeginObject("structs.ServiceConnect"))
            return holds;
        while (json.NextField(out string name))
        {
            if (name is "sidecarservice" or "sidecar_service")
                holds = json.NextKind() != GoJsonKind.Null;
            json.SkipValue();
        }

        return holds;
    }

    private static void ReadChecks(ref GoJsonReader json, RegisterBody given)
    {
        given.Checks.Clear();
        if (!json.BeginArray("structs.HealthChecks"))
            return;
        while (json.NextElement())
        {
            if (ReadCheck(ref json, given) is { } check)
                given.Checks.Add(check);
        }
    }
}
