using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Api.ProxyFeed;

/// <summary>Where the setups of one proxy come from.</summary>
/// <param name="Id">Id of the proxy on its node.</param>
/// <param name="Ask">Sends requests to the HTTP API, always with the token of the proxy.</param>
internal sealed record ProxySource(string Id, DatacenterCall Ask)
{
    /// <summary>The agent does not run a proxy whose service meta has <see cref="External"/> under this key.</summary>
    public const string MetaKey = "proxy";

    /// <summary>Says that the proxy has a process of its own.</summary>
    public const string External = "external";

    /// <summary>Describes a proxy that is not registered (mesh 14). Empty, or with a leading question mark.</summary>
    public string PlanQuery { get; init; } = "";

    /// <summary>After a change of the root, certificates are renewed at a random moment within this time.</summary>
    public TimeSpan RootChangeSpread { get; init; } = RenewalTimes.Window;
}
