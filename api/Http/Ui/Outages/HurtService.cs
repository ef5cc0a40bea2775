using Praetor.Api.Http.Ui.Live;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>The kinds of harm, the worst first (ui 4.1).</summary>
internal enum Harm
{
    Down,
    Partly,
    Warning,
    Maintenance,
}

/// <summary>A service with an instance that does not pass.</summary>
/// <param name="variants">All of its instances that the reader may see; at least one.</param>
/// <param name="worst">The check of the first instance that does not pass.</param>
internal sealed class HurtService(List<ServiceVariant> variants, CheckRecord worst)
{
    private int _onLostNodes;
    private NodeRecord? _lastLostNode;

    public List<ServiceVariant> Variants => variants;

    /// <summary>A list of only this service, which all of its failures share.</summary>
    public HurtService[] Alone => field ??= [this];

    public string Name => variants[0].Name;

    public int Instances { get; } = variants.Sum(static variant => variant.Count);

    public int Warning { get; private set; }

    public int Critical { get; private set; }

    public int Maintenance { get; private set; }

    /// <summary>The number of its nodes that are down.</summary>
    public int LostNodes { get; private set; }

    /// <summary>Its instances that are neither in maintenance nor on a node that is down.</summary>
    public Sample Running => new(Critical - _onLostNodes, Instances - Maintenance - _onLostNodes);

    /// <summary>The check that says why.</summary>
    public CheckRecord Worst { get; private set; } = worst;

    public Harm Harm => this switch
    {
        { Critical: > 0 } when Critical + Maintenance == Instances => Harm.Down,
        { Critical: > 0 } => Harm.Partly,
        { Warning: > 0 } => Harm.Warning,
        _ => Harm.Maintenance,
    };

    public double LostShare => (double)Critical / Instances;

    /// <summary>Counts an instance by the check that decides for it.</summary>
    public void Add(CheckRecord deciding)
    {
        int severity = InstanceStatus.SeverityOf(deciding);
        Warning += severity == InstanceStatus.Warning ? 1 : 0;
        Maintenance += severity == InstanceStatus.Maintenance ? 1 : 0;
        Critical += severity == InstanceStatus.Critical ? 1 : 0;
        if (severity > InstanceStatus.SeverityOf(Worst))
            Worst = deciding;
    }

    /// <summary>Notes that a critical instance is on a node that is down. Those of one node come together.</summary>
    public void AddLost(NodeRecord node)
    {
        _onLostNodes++;
        LostNodes += ReferenceEquals(node, _lastLostNode) ? 0 : 1;
        _lastLostNode = node;
    }
}
