using Microsoft.Extensions.Logging;
using Praetor.Core.Mesh.Intentions;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>What an agent does for the services on its node: it keeps the roots, their certificates, and decides who may call them. Thread-safe.</summary>
public sealed class LocalMesh : IAsyncDisposable
{
    /// <summary>Creates the parts. They do nothing before they are used.</summary>
    /// <param name="hub">That of the agent.</param>
    /// <param name="datacenter">Name of the datacenter.</param>
    /// <param name="withoutIntention">The decision about connections without a matching intention.</param>
    /// <param name="seed">Seed of the random numbers that spread requests of many agents.</param>
    /// <param name="log">Log.</param>
    public LocalMesh(SubscriptionHub hub, string datacenter, IntentionDecision withoutIntention, int seed, ILogger log)
    {
        Answers = new ResponseCache(hub, log);
        Leaves = new LeafCertificates(hub.Send, Answers, datacenter, hub.Time, new Random(seed), log);
        Decisions = new ConnectionDecisions(Answers, withoutIntention);
    }

    /// <summary>Answers of the datacenter that the agent keeps current.</summary>
    public ResponseCache Answers { get; }

    /// <summary>Certificates of the services.</summary>
    public LeafCertificates Leaves { get; }

    /// <summary>Who may connect to the services.</summary>
    public ConnectionDecisions Decisions { get; }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Leaves.DisposeAsync().ConfigureAwait(false);
        Answers.Dispose();
    }
}
