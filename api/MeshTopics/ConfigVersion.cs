using Praetor.Api.Client;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Subscriptions;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Views;

namespace Praetor.Api.MeshTopics;

/// <summary>
/// The config of a proxy between two changes: a watch that has its layout, or else the whole config from a response. A layout is read only
/// when it is used, because a server computes it, and has thousands of Envoys.
/// </summary>
internal sealed class ConfigVersion(ITopicWatch? watch, ProxyPlan? whole)
{
    private PlanLayout? _cached;

    public ITopicWatch? Watch => watch;

    public ProxyPlan? Whole => whole;

    /// <summary>Returns the topic of a proxy's config. Requests ask only for its changes (mesh 14).</summary>
    /// <param name="request">Reads the whole config.</param>
    /// <param name="view">Has the layout. Null to use only requests.</param>
    public static Topic<ConfigVersion> TopicOf(WantedPlan request, ViewTopic? view)
    {
        PlanCopy? copy = null;
        return new(request.Id, SubscriptionPolicy.ProxyConfig)
        {
            // A new stream must see a write that was just acknowledged, which an older subscription may still lack.
            Sharing = Sharing.None,
            View = view,
            FromWatch = watch =>
            {
                copy = null;
                return new(watch, whole: null);
            },
            Fetch = (send, cancellation) => send(request with { Since = copy?.Version ?? "" }, cancellation),
            FromBody = body => new(watch: null, (copy ??= new()).Apply(body.Span)),
        };
    }

    /// <summary>Returns the layout; null without an open watch. For one caller at a time.</summary>
    public PlanLayout? ReadLayout(bool caches)
    {
        PlanLayout? layout = watch is { IsOpen: true } ? _cached ?? (PlanLayout?)watch.Read()?.Computed : null;
        _cached = caches ? layout : null;
        return layout;
    }
}

/// <summary>The request for the config of a proxy. Its node is empty for that of the agent that gets it.</summary>
internal sealed record WantedPlan(string Node, string Id, bool IsForEnvoy = false, string Query = "") : DatacenterRequest("GET", "")
{
    /// <summary>The id of the proxy follows.</summary>
    public const string Path = "/v1/internal/mesh/plan/";

    /// <summary>The version of the client's copy, if it takes changes in place of the whole plan.</summary>
    public string? Since { get; init; }

    public override string Resource
    {
        get
        {
            ApiQuery query = new ApiQuery(Path + Uri.EscapeDataString(Id) + Query).WithFlag("envoy", IsForEnvoy)
                .WithOptional("node", Node);
            return (Since is null ? query : query.With("since", Since)).ToString();
        }
    }
}
