using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.ProxyFeed.Refusals;

/// <summary>Follows the intentions of one proxy with the agent's own token. For one caller at a time.</summary>
/// <param name="shared">The agent's followers.</param>
/// <param name="agentToken">Returns the token, which an operator may replace. Secret.</param>
/// <param name="subject">What the proxy stands for.</param>
/// <param name="changed">Called on any thread, under a lock.</param>
internal sealed class AccessWatch(SharedFollowers shared, Func<string> agentToken, AccessSubject subject, Action changed) : IDisposable
{
    /// <summary>The name of a subject follows.</summary>
    public const string Path = "/v1/internal/mesh/access/";

    /// <summary>While there is no view.</summary>
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);

    private SharedFollowers.Member<ProxyAccess>? _member;
    private (ProxyAccess? Read, ProxyAccess? Denying) _last;

    /// <summary>See <see cref="ProxySource.DeniesByDefault"/>.</summary>
    public bool DeniesByDefault { get; init; }

    public static WatchedQuestion<ProxyAccess> QuestionOf(AccessSubject subject) => new(
        Path + Uri.EscapeDataString(subject.Name), new ViewTopic(ViewKind.Access, subject.Name),
        static root => new((ProxyAccess)root.Computed!), static answer => ProxyAccess.Read(answer.Span));

    /// <summary>Returns the intentions, unless the last attempt has failed: an earlier answer may be older than the proxy's own.</summary>
    public Followed<ProxyAccess> Read()
    {
        string token = agentToken();
        if (_member?.Token != token)
        {
            _member?.Dispose();
            _member = shared.Join(new SharedInput<ProxyAccess>($"{token}\0{subject.Name}", Follow, Lingers: false), token, _ => changed());
        }

        Followed<ProxyAccess> latest = _member.Latest;
        if (latest is not { Value: { } read, Failure: null })
            return new(null, latest.Failure);
        if (DeniesByDefault && _last.Read != read)
            _last = (read, read.Denying());
        return DeniesByDefault ? new(_last.Denying) : latest;
    }

    public void Dispose() => _member?.Dispose();

    private Follower<ProxyAccess> Follow(Followers follow)
    {
        WatchedQuestion<ProxyAccess> question = QuestionOf(subject);
        Followed<ProxyAccess>? ValueOf(Runtime.Views.ITopicWatch watch) =>
            watch.Read() is { } root ? new(question.Answer(root).Value) : null;
        return follow.Watched(question.Topic!.Value, ValueOf, follow.Polled(question, question.Read, s_pollInterval));
    }
}
