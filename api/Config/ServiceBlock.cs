using Praetor.Api.Config.Schema;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.NamedPorts;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Api.Config;

/// <summary>Reads a service's block (config 5.12).</summary>
internal static partial class ServiceBlock
{
    /// <summary>Bad values are reported through <paramref name="keys"/>.</summary>
    public static ServiceDefinition Read(ConfigValue block, ConfigReader keys)
    {
        var sidecar = block.FindPath("connect.sidecar_service");
        var service = ReadRecord(block);
        ReportValues(service, keys);
        if (sidecar is not null && sidecar.Text("id").Length > 0)
            keys.Report("sidecar_service can't specify an ID");
        if (sidecar?.FindPath("connect.sidecar_service") is not null)
            keys.Report("sidecar_service can't have a nested sidecar_service");
        IEnumerable<ConfigValue> checks = [.. block.Find("check") is { } single ? [single] : Array.Empty<ConfigValue>(), .. block.Blocks("checks")];
        return new ServiceDefinition
        {
            Service = service,
            Checks = [.. checks.Select(check => CheckBlock.Read(check, keys))],
            Sidecar = sidecar is null ? null : Read(sidecar, keys),
            Token = block.Text("token"),
        };
    }

    /// <summary>The first rule the definition breaks; null if it is sound.</summary>
    public static string? Validate(ServiceDefinition definition)
    {
        var errors = ServiceRules.StructureErrors(definition.Service, definition.Sidecar is null ? null : default(SidecarFacts));
        if (errors.Count > 0)
            return MultiError.Of(errors);
        foreach (var check in definition.Checks)
        {
            if (CheckRules.Validate(check) is { } error)
                return $"check {GoQuote.Quote(check.Name)}: {error}";
        }

        return null;
    }

    [Mapping(Except = "Node PeerName", Names = "Service=name")]
    private static partial ServiceRecord ReadRecord(ConfigValue block);

    [Mapping]
    private static partial ServiceProxy ReadProxy(ConfigValue block);

    [Mapping]
    private static partial ServiceUpstream ReadUpstream(ConfigValue block);

    [Mapping(Except = "ParsedFromCheck")]
    private static partial ExposePath ReadPath(ConfigValue block);

    [Mapping]
    private static partial ServicePort ReadPort(ConfigValue block);

    private static string KindOfRecord(ConfigValue block) =>
        block.Text("kind") is var kind && (kind == ServiceKinds.ConnectProxy || ServiceKinds.IsGateway(kind)) ? kind : ServiceKinds.Typical;

    private static ServiceWeights WeightsOfRecord(ConfigValue block) =>
        block.Find("weights") is { } weights ? new(weights.Integer("passing", 1), weights.Integer("warning", 1)) : ServiceWeights.Default;

    private static ServicePort[]? PortsOfRecord(ConfigValue block) => Ports(block, "ports");

    private static ServicePort[]? LocalServicePortsOfProxy(ConfigValue block) => Ports(block, "local_service_ports");

    private static ServicePort[]? Ports(ConfigValue block, string key) => block.List(key, ReadPort) is { Length: > 0 } ports ? ports : null;

    /// <summary>Files spell the default out, as the agent shows it.</summary>
    private static string DestinationTypeOfUpstream(ConfigValue block) =>
        block.Text("destination_type") is { Length: > 0 } type ? type : "service";

    private static void ReportValues(ServiceRecord service, ConfigReader keys)
    {
        if (MetadataRules.ServiceError(service.Kind, service.Meta) is { } metaError)
            keys.Report($"invalid meta for service {service.Name}: {metaError}");
        if (ServiceRules.WeightsError(service.Weights) is { } weightsError)
            keys.Report($"Invalid weight definition for service {service.Name}: {weightsError}");
        if (service is { Ports: not null, GivenPort: not 0 })
            keys.Report($"Service '{service.Name}' has both 'port' and 'ports' fields set; only one is allowed");
        else if (PortRules.ListError(service.Ports) is { } portsError)
            keys.Report($"Invalid ports configuration for service '{service.Name}': {portsError}");
        if (service.SocketPath.Length > 0 && (service.Port != 0 || service.Address.Length > 0))
            keys.Report($"service {service.Name} cannot have both socket path {service.SocketPath} and address/port");
    }
}
