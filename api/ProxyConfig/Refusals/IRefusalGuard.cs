using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Supply;

namespace Praetor.Api.ProxyConfig.Refusals;

/// <summary>Keeps a built-in proxy whose token is refused from ignoring a deny (dataplane 11.5). For one caller at a time.</summary>
internal interface IRefusalGuard : IDisposable
{
    ProxyRefusal Refusal { get; }

    /// <summary>True if its agent is known to have the proxy, although its token does not find it.</summary>
    bool IsRegistered { get; }

    /// <summary>Proves to its agent who the proxy is, without a token. Null if it has none.</summary>
    AccessMark? Mark => null;

    /// <summary>Takes a round of the feed, and returns the setup to use.</summary>
    /// <param name="answer">Of the supply.</param>
    /// <param name="given">The last setup that was made from a plan.</param>
    ProxySetup Step(SupplyAnswer answer, ProxySetup given);
}
