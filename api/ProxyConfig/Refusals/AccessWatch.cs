using Praetor.Api.MeshTopics;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.ProxyConfig.Refusals;

/// <summary>Subscribes to the intentions of one proxy with the agent's token. For one caller at a time.</summary>
/// <param name="hub">That of the agent.</param>
/// <param name="agentToken">Returns the token, which an operator may replace. Secret.</param>
/// <param name="subject">What the proxy stands for.</param>
/// <param name="changed">Called on any thread.</param>
internal sealed class AccessWatch(SubscriptionHub hub, Func<string> agentToken, AccessSubject subject, Action changed) : IDisposable
{
    private Subscriber<ProxyAccess>? _subscriber;
    private (ProxyAccess? Read, ProxyAccess? Denying) _last;

    /// <summary>See <see cref="ProxySource.DeniesByDefault"/>.</summary>
    public bool DeniesByDefault { get; init; }

    /// <summary>Returns the intentions if they are current. Stale ones may be older than those of the proxy.</summary>
    /// <param name="isPending">True until the first attempt to read them has ended.</param>
    public ProxyAccess? Read(out bool isPending)
    {
        string token = agentToken();
        if (_subscriber?.Token != token)
        {
            _subscriber?.Dispose();
            _subscriber = hub.Subscribe(ProxyTopics.Access(subject), token, changed);
        }

        SubscriptionState<ProxyAccess> state = _subscriber.Latest;
        isPending = state.IsPending;
        ProxyAccess? read = state.Match(unknown: null, current: static access => access, stale: static _ => null, refused: null);
        if (read is null || !DeniesByDefault)
            return read;
        if (_last.Read != read)
            _last = (read, read.Denying());
        return _last.Denying;
    }

    public void Dispose() => _subscriber?.Dispose();
}
