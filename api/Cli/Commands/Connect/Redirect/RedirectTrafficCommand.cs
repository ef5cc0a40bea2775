using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.MeshTopics;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Cli.Commands.Connect.Redirect;

/// <summary>connect redirect-traffic (mesh 7.3): leads the TCP connections of a network namespace through a transparent proxy.</summary>
internal sealed class RedirectTrafficCommand : ClientCommand
{
    private readonly BoolFlag _ipv6;
    private readonly StringFlag _dnsAddress, _namespace, _node, _proxy, _user;
    private readonly IntFlag _dnsPort, _inbound, _outbound;
    private readonly ListFlag _inboundPorts, _networks, _outboundPorts, _users;

    /// <summary>Declares the flags.</summary>
    public RedirectTrafficCommand() : base(ClientFlagGroups.Client | ClientFlagGroups.Namespace)
    {
        _dnsAddress = Declare(new StringFlag("consul-dns-ip", "Address to which all DNS queries are redirected."));
        _dnsPort = Declare(new IntFlag("consul-dns-port", "Redirects only the queries for -consul-dns-ip (default 127.0.0.1), to this port."));
        _inboundPorts = Declare(new ListFlag("exclude-inbound-port", "Local port, or range first:last, that is not redirected. May be given several times."));
        _networks = Declare(new ListFlag("exclude-outbound-cidr", "Remote network that is not redirected. May be given several times."));
        _outboundPorts = Declare(new ListFlag("exclude-outbound-port", "Remote port, or range first:last, that is not redirected. May be given several times."));
        _users = Declare(new ListFlag("exclude-uid", "Another user whose connections are not redirected. May be given several times."));
        _ipv6 = Declare(new BoolFlag("ipv6", "Redirects IPv6, too. The default is true if the proxy of -proxy-id listens on IPv6."));
        _namespace = Declare(new StringFlag("netns", "Path of the network namespace that gets the rules, such as /var/run/netns/web."));
        _node = Declare(new StringFlag("node-name", "Node of the proxy, to look it up in the catalog instead of the agent."));
        _proxy = Declare(new StringFlag("proxy-id", "Service id of the proxy. Its ports are taken from its registration."));
        _inbound = Declare(new IntFlag("proxy-inbound-port", "Port of the proxy for incoming connections."));
        _outbound = Declare(new IntFlag("proxy-outbound-port", "Port of the proxy for outgoing connections. The default is 15001."));
        _user = Declare(new StringFlag("proxy-uid", "User that runs the proxy. Its connections are not redirected."));
    }

    /// <inheritdoc/>
    public override string Usage => "connect redirect-traffic [options]";

    /// <inheritdoc/>
    public override string Description => """
        Redirects all TCP connections, incoming and outgoing, through a sidecar in transparent mode.

            $ consul connect redirect-traffic -proxy-uid=1234 -proxy-id=web-sidecar-proxy -exclude-inbound-port=22

        Exclude every port that must stay reachable without the mesh, such as those of SSH and of an agent.
        Needs Linux, root, and nft or iptables. A second call replaces the rules of the first.
        To remove the rules of nft: nft delete table ip praetor; nft delete table ip6 praetor
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        bool isRegistered = _proxy.Get(call.Flags).Length > 0;
        if (_user.Get(call.Flags).Length == 0)
            return call.Io.Fail("-proxy-uid is required");
        if (!isRegistered && _inbound.Get(call.Flags) == 0)
            return call.Io.Fail("either -proxy-id or -proxy-inbound-port are required");
        if (isRegistered && (_inbound.Get(call.Flags) != 0 || _outbound.Get(call.Flags) is not (0 or Redirection.DefaultOutboundPort)))
            return call.Io.Fail("-proxy-inbound-port and -proxy-outbound-port cannot be used with -proxy-id: the ports are taken from the registration");
        call.NoEffect(!isRegistered, " without -proxy-id", _node);
        Redirection rules = isRegistered ? await OfRegistrationAsync(call, cancellation).ConfigureAwait(false) : OfFlags(call);
        if ((rules.Problem() ?? await new Firewall(_namespace.Get(call.Flags)).ApplyAsync(rules, cancellation).ConfigureAwait(false)) is { } error)
            return call.Io.Fail($"Error setting up traffic redirection rules: {error}");
        call.Io.Out.WriteLine("Successfully applied traffic redirection rules");
        return ExitCode.Success;
    }

    private Redirection OfFlags(CliCall call) => new()
    {
        InboundPort = $"{_inbound.Get(call.Flags)}",
        OutboundPort = $"{(_outbound.Get(call.Flags) is not 0 and var given ? given : Redirection.DefaultOutboundPort)}",
        Users = [_user.Get(call.Flags), .. _users.Get(call.Flags)],
        InboundPorts = _inboundPorts.Get(call.Flags),
        OutboundPorts = _outboundPorts.Get(call.Flags),
        Networks = [Hosts.Loopback4, Hosts.Loopback6, .. _networks.Get(call.Flags)],
        CoversIPv6 = _ipv6.Get(call.Flags),
        DnsAddress = Texts.FirstOf(_dnsAddress.Get(call.Flags), _dnsPort.Get(call.Flags) != 0 ? Hosts.Loopback4 : ""),
        DnsPort = _dnsPort.Get(call.Flags) is not 0 and var port ? $"{port}" : "",
    };

    private async Task<Redirection> OfRegistrationAsync(CliCall call, CancellationToken cancellation)
    {
        using var client = Connect(call);
        string id = _proxy.Get(call.Flags), node = ApiQuery.EscapePath(_node.Get(call.Flags));
        bool isLocal = node.Length == 0;
        ApiQuery query = isLocal ? new($"/v1/agent/service/{ApiQuery.EscapePath(id)}") : new ApiQuery($"/v1/catalog/node-services/{node}").WithFlag("merge-central-config");
        using JsonDocument? found = (await client.GetAsync(query, cancellation).ConfigureAwait(false)).ReadJson(out string? error);
        using JsonDocument? checks = found is null ? null : (await client.GetAsync(new ApiQuery(isLocal ? "/v1/agent/checks" : $"/v1/health/node/{node}"), cancellation).ConfigureAwait(false)).ReadJson(out error);
        if (found is not null && checks is not null)
        {
            JsonElement service = isLocal ? found.RootElement : found.RootElement.Field("Services").Elements().FirstOrDefault(each => each.Text("ID") == id);
            if (service.Text("Kind") == ServiceKinds.ConnectProxy)
            {
                JsonElement all = checks.RootElement;
                Redirection rules = OfFlags(call).For(service, isLocal ? all.Members().Select(static each => each.Value) : all.Elements());
                return _ipv6.IsSet(call.Flags) ? rules
                    : rules with { CoversIPv6 = await ListensOnIPv6Async(call, client, cancellation).ConfigureAwait(false) };
            }
        }

        throw new CliFailure($"Failed to fetch proxy service {GoQuote.Quote(id)}: {error ?? "it is not a sidecar proxy"}");
    }

    /// <summary>Rules for a family on which the proxy does not listen would cut all its connections.</summary>
    private async Task<bool> ListensOnIPv6Async(CliCall call, ConsulClient client, CancellationToken cancellation)
    {
        ApiQuery query = new ApiQuery(WantedPlan.Path + ApiQuery.EscapePath(_proxy.Get(call.Flags)))
            .WithOptional("node", _node.Get(call.Flags));
        using JsonDocument? plan = (await client.GetAsync(query, cancellation).ConfigureAwait(false)).ReadJson(out string? error);
        if (plan is null)
            call.Io.Error.WriteLine($"Warning: IPv6 is left alone, because the plan of the proxy cannot be read; see -ipv6: {error}");
        return plan?.RootElement.Field("Listeners").Elements().Any(static listener => listener.Text("SecondAddress").Length > 0) == true;
    }
}
