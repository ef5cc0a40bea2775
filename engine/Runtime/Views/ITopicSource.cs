using Praetor.Core.Acl;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.Views;

namespace Praetor.Runtime.Views;

/// <summary>How the parts of an agent follow a topic with a token: in the state on a server, in a view on a client agent.</summary>
public interface ITopicSource
{
    /// <summary>Returns a watch that has all committed writes. Null if only the HTTP API can answer, as for every refusal.</summary>
    /// <param name="token">Its rights apply.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="datacenter">Another datacenter; empty for the agent's own.</param>
    /// <param name="cancellation">Ends the attempt.</param>
    ValueTask<ITopicWatch?> OpenAsync(string token, ViewTopic topic, string datacenter, CancellationToken cancellation);

    /// <summary>Says which limit has last kept a topic from having a view; null if none is known to.</summary>
    ProxyProblem? ObstacleOf(ViewTopic topic) => null;
}

/// <summary>One topic that is followed with one token. It ends when the token's rights change. Thread-safe.</summary>
public interface ITopicWatch : IDisposable
{
    /// <summary>Who the token belongs to, as a server has decided.</summary>
    Caller Caller { get; }

    /// <summary>False after its end.</summary>
    bool IsOpen { get; }

    /// <summary>False while no leader stands behind the state.</summary>
    bool IsCurrent { get; }

    /// <summary>Returns a state in which only this topic may be read; null after the end. A server computes it for each call.</summary>
    StateRoot? Read();

    /// <summary>Waits for a change since the last <see cref="Read"/>, or of <see cref="IsCurrent"/>. False at the end.</summary>
    ValueTask<bool> ChangeAsync(CancellationToken cancellation);
}
