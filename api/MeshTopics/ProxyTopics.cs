using Praetor.Core;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Subscriptions;
using Praetor.Core.Views;
using Praetor.Core.Views.Topics;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.MeshTopics;

/// <summary>The topics of proxies and gRPC programs whose values have no file in this folder.</summary>
internal static class ProxyTopics
{
    /// <summary>The discovery chain of a service that gRPC programs call.</summary>
    public static Topic<DiscoveryChain> Chain(string service) =>
        new($"/v1/discovery-chain/{Uri.EscapeDataString(service)}", SubscriptionPolicy.GrpcPrograms)
        {
            View = new(ViewKind.Chain, service),
            FromState = static root => (ServiceChain)root.Computed! is var found && found.Chain is { } chain
                ? new(chain)
                : new(new DatacenterFailure(found.Refusal)),
            FromBody = static body => ChainReader.Read(body.Span),
        };
}
