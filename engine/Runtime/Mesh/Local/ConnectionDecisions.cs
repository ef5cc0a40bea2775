using Praetor.Core.Json;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.Subscriptions;
using Praetor.Core.Views;
using Praetor.Core.Views.Topics;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>Whether one service may open a connection to another, or why that is unknown.</summary>
/// <param name="Decision">The decision; null without the intentions.</param>
/// <param name="Read">The intentions, or the error.</param>
public readonly record struct ConnectionDecision(IntentionDecision? Decision, CachedRead<InboundIntentions> Read);

/// <summary>Decides about connections to the services of this agent, by intentions that the agent keeps current (mesh 1.7). Thread-safe.</summary>
/// <param name="answers">Keeps the intentions.</param>
/// <param name="otherwise">The decision without a matching intention.</param>
public sealed class ConnectionDecisions(ResponseCache answers, IntentionDecision otherwise)
{
    /// <summary>Asks for the trust domains of all peers with the intentions, so that one wait keeps both current.</summary>
    public const string PeerDomainsParameter = "peer-domains";

    /// <summary>Their name in the answer. No service has it.</summary>
    public const string PeerDomainsMember = "";

    private const int BytesPerIntention = 256;

    private static readonly IntentionDecision s_fromPeer = new(false, "The client belongs to a cluster peer");

    /// <summary>Decides about a connection. The service of a peer never counts as the local one of that name.</summary>
    /// <param name="source">The calling service.</param>
    /// <param name="target">The called service.</param>
    /// <param name="token">A token that may read the intentions of the called service. Secret.</param>
    /// <param name="cancellation">Ends the wait for the intentions.</param>
    public async ValueTask<ConnectionDecision> DecideAsync(SpiffeId source, string target, string token, CancellationToken cancellation)
    {
        string path = $"/v1/connect/intentions/match?by=destination&name={Uri.EscapeDataString(target)}&{PeerDomainsParameter}";
        var topic = new Topic<InboundIntentions>(path, SubscriptionPolicy.Cache)
        {
            View = new(ViewKind.Intentions, target),
            FromState = AnswerOf,
            FromBody = ReadMatches,
        };
        CachedRead<InboundIntentions> read = await answers.ReadAsync(topic, token, 0, default, cancellation).ConfigureAwait(false);
        if (read.Answer.Value is not { } matches)
            return new ConnectionDecision(null, read);
        return new ConnectionDecision(matches.PeerDomains.Contains(source.TrustDomain) ? s_fromPeer : IntentionMatches.Decide(matches.Intentions, source.Name, otherwise), read);
    }

    /// <summary>The intentions are named after the service, and so come last.</summary>
    private static InboundIntentions ReadMatches(ReadOnlyMemory<byte> answer) =>
        new GoJsonReader(answer.Span).ReadAny() is SortedList<string, object?> { Count: > 0 } byName
            ? new(Intention.ReadAll(byName.Values[^1]),
                [.. (byName.GetValueOrDefault(PeerDomainsMember) as List<object?> ?? []).OfType<string>()])
            : new([], []);

    private static DatacenterAnswer<InboundIntentions> AnswerOf(StateRoot root)
    {
        var inbound = (InboundIntentions)root.Computed!;
        return new(inbound) { Bytes = inbound.Intentions.Count * BytesPerIntention };
    }
}
