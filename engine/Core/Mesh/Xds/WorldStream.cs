namespace Praetor.Core.Mesh.Xds;

/// <summary>The state-of-the-world variant, which gRPC's clients speak. A new stream sends all, whatever version they name.</summary>
public sealed class WorldStream() : XdsStream(isDelta: false)
{
    /// <summary>For each type, whether the client has ever named anything. Only until then do no names stand for all.</summary>
    private readonly bool[] _hasNamed = new bool[(int)XdsType.Route + 1];

    /// <exception cref="XdsRequestException">The stream must end.</exception>
    public XdsStep Receive(WorldRequest request) => Receive(request, Subscribe);

    private void Subscribe(ResourceLedger ledger, WorldRequest request)
    {
        var names = new HashSet<string>(request.Names, StringComparer.Ordinal);
        _hasNamed[(int)ledger.Type] |= names.Count > 0;
        ledger.SetWildcard(names.Remove(Wildcard) || !_hasNamed[(int)ledger.Type]);
        foreach (TrackedResource entry in ledger.Entries)
        {
            if (entry.IsNamed && !names.Remove(entry.Name))
                ledger.Unsubscribe(entry.Name);
        }

        foreach (string name in names)
            ledger.Subscribe(name);
    }
}
