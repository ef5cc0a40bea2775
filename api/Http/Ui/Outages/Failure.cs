using Praetor.Api.Http.Ui.Live;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>A node or an instance that does not pass, by a check of its own.</summary>
internal abstract class Failure(NodeRecord node, CheckRecord check, OutputPattern pattern)
{
    public NodeRecord Node => node;

    /// <summary>The check that says why. Its output may be cut.</summary>
    public CheckRecord Check => check;

    public OutputPattern Pattern => pattern;

    /// <summary>The service of each instance that it makes critical.</summary>
    public abstract IReadOnlyList<HurtService> Hurt { get; }
}

/// <summary>A node with a check of its own that does not pass.</summary>
internal sealed class NodeFailure(NodeRecord node, CheckRecord check, OutputPattern pattern, List<HurtService> hurt)
    : Failure(node, check, pattern)
{
    public Harm Harm => InstanceStatus.SeverityOf(Check) switch
    {
        InstanceStatus.Warning => Harm.Warning,
        InstanceStatus.Maintenance => Harm.Maintenance,
        _ => Harm.Down,
    };

    public override IReadOnlyList<HurtService> Hurt => hurt;
}

/// <summary>A critical instance on a node that is not down.</summary>
internal sealed class InstanceFailure(
    NodeRecord node, CheckRecord check, OutputPattern pattern, ServiceRecord instance, HurtService service) : Failure(node, check, pattern)
{
    public HurtService Service => service;

    public string Id { get; } = instance.Id;

    public string[] Tags { get; } = instance.Tags ?? [];

    public int Port { get; } = instance.Port;

    public string Address { get; } = instance.Address.Length > 0 ? instance.Address : node.Address;

    public override IReadOnlyList<HurtService> Hurt => service.Alone;
}
