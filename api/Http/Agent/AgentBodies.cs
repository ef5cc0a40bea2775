using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Api.Http.Agent;

/// <summary>
/// Decodes service registrations (http-agent 2.9). Names match in any case, a few have a second spelling, all others are refused;
/// inside Connect they are passed over. No state.
/// </summary>
public static partial class AgentBodies
{
    /// <summary>A sidecar may not hold a sidecar; what lies deeper still is not looked at.</summary>
    private const int MaxSidecarDepth = 2;

    /// <summary>Decodes a registration.</summary>
    /// <exception cref="GoJsonException">The body does not decode.</exception>
    public static ServiceDefinition ReadService(ReadOnlySpan<byte> body)
    {
        var json = new GoJsonReader(body);
        return ReadService(ref json, 0) ?? new ServiceDefinition { Service = new ServiceRecord() };
    }

    private static ServiceDefinition? ReadService(ref GoJsonReader json, int depth)
    {
        var rest = new Rest(depth);
        if (ReadRecord(ref json, rest) is not { } service)
            return null;
        // An empty Check says nothing; an empty element of Checks is a check with everything missing.
        if (rest.Check is not null && rest.Check != CheckSpecBodies.Nothing)
            rest.Checks.Insert(0, rest.Check);
        string token = depth == 0 ? "" : rest.Token;
        return new ServiceDefinition { Service = service, Checks = rest.Checks, Sidecar = rest.Sidecar, Token = token };
    }

    [Mapping(
        GoType = "ServiceDefinition",
        Except = "Node PeerName CreateIndex ModifyIndex",
        Names = "Service=name TaggedAddresses=taggedaddresses|tagged_addresses EnableTagOverride=enabletagoverride|enable_tag_override")]
    private static partial ServiceRecord? ReadRecord(ref GoJsonReader json, Rest rest);

    private static void OtherOfRecord(ref GoJsonReader json, string name, Rest rest)
    {
        switch (name)
        {
            case "check": rest.Check = CheckSpecBodies.ReadOfService(ref json); break;
            case "checks": ReadChecks(ref json, rest.Checks); break;
            case "token": rest.Token = json.ReadString(rest.Token); break;
            default: json.UnknownField(); break;
        }
    }

    private static bool ConnectNativeOfRecord(ref GoJsonReader json, Rest rest)
    {
        bool native = false;
        rest.Sidecar = null;
        if (!json.BeginObject("structs.ServiceConnect"))
            return native;
        while (json.NextField(out string name))
        {
            switch (name)
            {
                case "native": native = json.ReadBool(native); break;
                case "sidecarservice" or "sidecar_service" when rest.Depth < MaxSidecarDepth:
                    rest.Sidecar = ReadService(ref json, rest.Depth + 1);
                    break;
                default: json.SkipValue(); break;
            }
        }

        return native;
    }

    private static void ReadChecks(ref GoJsonReader json, List<CheckSpec> checks)
    {
        checks.Clear();
        if (!json.BeginArray("structs.CheckTypes"))
            return;
        while (json.NextElement())
        {
            if (CheckSpecBodies.ReadOfService(ref json) is { } check)
                checks.Add(check);
        }
    }

    /// <summary>What a registration has beside its record.</summary>
    private sealed class Rest(int depth)
    {
        public int Depth => depth;

        public ServiceDefinition? Sidecar { get; set; }

        public CheckSpec? Check { get; set; }

        public List<CheckSpec> Checks { get; } = [];

        public string Token { get; set; } = "";
    }
}
