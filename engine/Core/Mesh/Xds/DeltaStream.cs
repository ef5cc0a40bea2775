namespace Praetor.Core.Mesh.Xds;

/// <summary>The incremental variant, which Envoy speaks (dataplane 2.2).</summary>
public sealed class DeltaStream() : XdsStream(isDelta: true)
{
    /// <exception cref="XdsRequestException">The stream must end.</exception>
    public XdsStep Receive(DeltaRequest request) => Receive(request, Subscribe);

    private static void Subscribe(ResourceLedger ledger, DeltaRequest request)
    {
        foreach (string name in request.Unsubscribe)
        {
            if (name == Wildcard)
                ledger.SetWildcard(false);
            else
                ledger.Unsubscribe(name);
        }

        if (request.Subscribe.Contains(Wildcard) || (!ledger.IsOpen && request is { Subscribe.Count: 0, Unsubscribe.Count: 0 }))
            ledger.SetWildcard(true);
        if (!ledger.IsOpen)
        {
            foreach ((string name, string version) in request.InitialVersions)
                ledger.Assume(name, version);
        }

        foreach (string name in request.Subscribe)
        {
            if (name != Wildcard)
                ledger.Subscribe(name);
        }
    }
}
