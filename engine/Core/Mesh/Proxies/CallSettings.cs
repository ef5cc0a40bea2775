using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Proxies;

/// <summary>The settings of a proxy for its calls to one service.</summary>
/// <param name="config">The free-form ones.</param>
internal sealed class CallSettings(SortedList<string, object?> config)
{
    private const long NanosecondsPerMillisecond = 1_000_000;

    private static readonly UpstreamSettings s_none = new();

    /// <summary>All free-form settings.</summary>
    public SortedList<string, object?> Config { get; } = config;

    /// <summary>Those of them that have a meaning (dataplane 9).</summary>
    public UpstreamSettings Known => field ??= Config.Count == 0 ? s_none : UpstreamSettings.Fields.Read(Config, "", new DocumentReader(DocumentSource.State))!;

    /// <summary>Empty, none, local or remote.</summary>
    public required string MeshGatewayMode { get; init; }

    /// <summary>Time to connect for calls without a discovery chain, in nanoseconds.</summary>
    public long ConnectTimeoutNs => Overrides.ConnectTimeoutNs > 0 ? Overrides.ConnectTimeoutNs : DiscoveryChain.DefaultConnectTimeoutNs;

    /// <summary>What the discovery chain must follow, whatever its entries say.</summary>
    public ChainOverrides Overrides => field ??= new(
        Texts.FirstOf(Known.MeshGateway?.Mode, MeshGatewayMode), Known.Protocol.ToLowerInvariant(), Known.ConnectTimeoutMs * NanosecondsPerMillisecond);
}
