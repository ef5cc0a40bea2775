using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Plans;

/// <summary>The free-form settings of a sidecar that have a meaning (dataplane 9).</summary>
internal sealed partial class ProxyConfig : IDocument
{
    /// <summary>Protocol of the service in lower case; empty for tcp.</summary>
    public string Protocol { get; private set => field = value.ToLowerInvariant(); } = "";

    /// <summary>Address of the public listener; empty for that of the registration.</summary>
    public string BindAddress { get; private set; } = "";

    /// <summary>Port of the public listener; 0 for that of the registration.</summary>
    public long BindPort { get; private set; }

    /// <summary>0 for no limit.</summary>
    public long MaxInboundConnections { get; private set; }

    /// <summary>0 for the default.</summary>
    public long LocalConnectTimeoutMs { get; private set; }

    /// <summary>Null for the default, 0 for no limit.</summary>
    public long? LocalRequestTimeoutMs { get; private set; }

    /// <summary>Null for the default, 0 for no limit.</summary>
    public long? LocalIdleTimeoutMs { get; private set; }

    /// <summary>As a text, because a wrong number would be read as 0, which is no limit.</summary>
    public string IdleTimeoutMs { get; private set; } = "";

    /// <summary>The age of pooled connections that pass a mesh gateway. A text for the same reason.</summary>
    public string GatewayConnectionAgeMs { get; private set; } = "";

    /// <summary>Largest head of a request in KiB; 0 for the default.</summary>
    [Field("MaxRequestHeadersKB")] public long MaxHeadKb { get; private set; }

    /// <summary>Where metrics are served; empty for nowhere.</summary>
    [Field("EnvoyPrometheusBindAddr")] public string PrometheusAddress { get; private set; } = "";

    /// <summary>In the settings 0 means no limit, in a plan it means the default.</summary>
    public static long TimeoutNs(long? givenMs) => givenMs == 0 ? -1 : (givenMs ?? 0) * 1_000_000;

    /// <summary>Reads the settings. What is unknown or has a wrong type is ignored.</summary>
    public static ProxyConfig Of(SortedList<string, object?> config) => Fields.Read(config, "", new DocumentReader(DocumentSource.State))!;
}
