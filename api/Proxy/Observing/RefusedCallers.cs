namespace Praetor.Api.Proxy.Observing;

/// <summary>Counts refused calls by caller. Callers choose their names, so only the first ones get a series. Thread-safe.</summary>
internal sealed class RefusedCallers(StatGroup group)
{
    /// <summary>Envoy has no such counter, so the name is not in its style.</summary>
    public const string Name = "mesh_proxy_refused_calls";

    public const int MaxNamed = 50;

    /// <summary>Stands for callers that have failed the handshake of the mesh.</summary>
    public const string Unverified = "(unverified)";

    /// <summary>Stands for the clients of a gateway, which have no identity.</summary>
    public const string Visitor = "(visitor)";

    /// <summary>Stands for the callers after the first <see cref="MaxNamed"/>.</summary>
    public const string Others = "(others)";

    private const int MaxNameLength = 128;

    private readonly Lock _gate = new();
    private Dictionary<string, Stat>? _byCaller;

    public void Add(string caller)
    {
        lock (_gate)
        {
            _byCaller ??= new(StringComparer.Ordinal);
            bool hasRoom = _byCaller.Count < MaxNamed && caller.Length <= MaxNameLength;
            string label = hasRoom || caller is Unverified or Visitor || _byCaller.ContainsKey(caller) ? caller : Others;
            if (!_byCaller.TryGetValue(label, out Stat? stat))
                _byCaller[label] = stat = group.NewStat(Name, "caller", label);
            stat.Add(1);
        }
    }
}
