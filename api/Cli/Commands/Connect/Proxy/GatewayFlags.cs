using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.Config.Sources;
using Praetor.Api.Config.Templates;
using Praetor.Api.Http.Mesh;
using Praetor.Api.Shapes;
using Praetor.Core;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Cli.Commands.Connect.Proxy;

/// <summary>The flags for gateways, of <c>connect envoy</c> and <c>connect proxy</c> (mesh 7.2).</summary>
/// <param name="hasOldFlag">Whether there is also <c>-mesh-gateway</c>.</param>
internal sealed class GatewayFlags(bool hasOldFlag = false)
{
    private const int DefaultPort = 8443;

    private readonly StringFlag _gateway = new("gateway", "Runs a gateway: api, ingress, mesh or terminating.");
    private readonly StringFlag _address = new("address", "With -gateway and -register: ip:port in this datacenter. May be an address template.");
    private readonly StringFlag _wanAddress = new("wan-address", "With -gateway and -register: ip:port for other datacenters. May be an address template.");
    private readonly MapFlag _bindAddress = new("bind-address", "With -gateway and -register: name=ip:port to listen on instead of -address. May be given several times.");
    private readonly BoolFlag _exposeServers = new("expose-servers", "With -gateway=mesh and -register: other datacenters reach the servers through this gateway.");
    private readonly StringFlag _deregisterAfter = new("deregister-after-critical", "With -gateway and -register: the agent removes a "
        + "gateway that has been down for this long.", unset: "6h");
    private readonly BoolFlag[] _meshGateway = hasOldFlag ? [new("mesh-gateway", "Deprecated: the same as -gateway=mesh.")] : [];

    public IEnumerable<CliFlag> All => [_gateway, _address, _wanAddress, _bindAddress, _exposeServers, _deregisterAfter, .. _meshGateway];

    public CliFlag Address => _address;

    public CliFlag[] OnlyForRegistration => [_wanAddress, _bindAddress, _deregisterAfter];

    /// <summary>The kind of service; empty without <c>-gateway</c>.</summary>
    public string Kind(CliCall call) => Given(call) is { Length: > 0 } given ? $"{given}-gateway" : "";

    /// <summary>What <c>-address</c> says. Its host may be empty.</summary>
    public ServiceAddress LanAddress(CliCall call) => AddressOf(_address.Get(call.Flags), call);

    /// <summary>Returns the gateway; null without <c>-gateway</c>. Id and name may be empty.</summary>
    /// <exception cref="FormatException">The flags are wrong; the message is for the user.</exception>
    public async Task<ProxyChoice?> ChooseAsync(CliCall call, ConsulClient client, string id, string name, bool registers, CancellationToken cancellation)
    {
        string given = Given(call), kind = Kind(call);
        if (_exposeServers.Get(call.Flags) && !(registers && given == "mesh"))
            throw new FormatException("-expose-servers requires -gateway=mesh and -register");
        if (given.Length == 0)
            return null;
        if (given is not ("api" or "ingress" or "mesh" or "terminating"))
            throw new FormatException("Gateway must be one of: api, terminating, mesh, or ingress");
        if (id.Length == 0 && !registers)
        {
            id = await ProxyChoice.FindAsync(client, service => service.Text("Kind") == kind && (name.Length == 0 || service.Text("Service") == name),
                $"No {kind} services registered with this agent", $"More than one {kind} registered with this agent", cancellation).ConfigureAwait(false);
        }

        id = Texts.FirstOf(id, name, kind);
        return ProxyChoice.Registered(id, $"Gateway: {given}") with
        {
            Registration = registers ? new OwnRegistration(RecordOf(call) with { Kind = kind, Id = id, Name = Texts.FirstOf(name, kind) }, _deregisterAfter.Get(call.Flags)) : null,
        };
    }

    private string Given(CliCall call) => !_meshGateway.Any(flag => flag.Get(call.Flags)) ? _gateway.Get(call.Flags)
        : _gateway.Get(call.Flags).Length == 0 ? "mesh"
        : throw new FormatException("-mesh-gateway is the old form of -gateway=mesh, and cannot be used beside -gateway");

    private ServiceRecord RecordOf(CliCall call)
    {
        ServiceAddress lan = LanAddress(call);
        Dictionary<string, ServiceAddress> tagged = [], bound = [];
        if (lan.Address.Length > 0)
            tagged["lan"] = lan;
        if (_wanAddress.Get(call.Flags) is { Length: > 0 } wan)
            tagged["wan"] = AddressOf(wan, call);
        foreach ((string name, string address) in _bindAddress.Get(call.Flags))
            bound[name] = AddressOf(address, call);
        string binds = CompactJson.Of(json => CatalogJson.TaggedAddresses(json, bound));
        return new ServiceRecord
        {
            Address = lan.Address,
            Port = lan.Port,
            TaggedAddresses = tagged,
            Meta = _exposeServers.Get(call.Flags) ? new Dictionary<string, string> { [ServerGateways.MetaKey] = "1" } : null,
            Proxy = bound.Count == 0 ? null : new ServiceProxy { ConfigJson = $$"""{"envoy_gateway_no_default_bind":true,"envoy_gateway_bind_addresses":{{binds}}}""" },
        };
    }

    private static ServiceAddress AddressOf(string text, CliCall call)
    {
        if (text.Contains("{{", StringComparison.Ordinal))
        {
            string? error = AddressTemplate.Expand(text, HostFacts.OfThisMachine(), call.Io.Error.WriteLine, out string[] parts);
            text = error is null ? string.Join(' ', parts) : throw new FormatException(error);
        }

        return text.Contains(':', StringComparison.Ordinal) ? UnregisteredProxy.ParseAddress(text) : new ServiceAddress(text, DefaultPort);
    }
}
