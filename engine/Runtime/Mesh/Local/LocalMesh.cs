using Microsoft.Extensions.Logging;
using Praetor.Core.Mesh.Intentions;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Views;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>What an agent does for the services on its node: it keeps the roots, their certificates, and decides who may call them. Thread-safe.</summary>
public sealed class LocalMesh : IAsyncDisposable
{
    /// <summary>Creates the parts. They do nothing before they are used.</summary>
    /// <param name="ask">Asks the datacenter.</param>
    /// <param name="datacenter">Name of the datacenter.</param>
    /// <param name="withoutIntention">The decision about connections without a matching intention.</param>
    /// <param name="time">Clock.</param>
    /// <param name="seed">Seed of the random numbers that spread requests of many agents.</param>
    /// <param name="log">Log.</param>
    /// <param name="topics">Null on an agent without views.</param>
    public LocalMesh(DatacenterCall ask, string datacenter, IntentionDecision withoutIntention, TimeProvider time, int seed, ILogger log,
        ITopicSource? topics = null)
    {
        Answers = new ResponseCache(ask, time, log, topics);
        Leaves = new LeafCertificates(ask, Answers, datacenter, time, new Random(seed), log);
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
        await Answers.DisposeAsync().ConfigureAwait(false);
    }
}
