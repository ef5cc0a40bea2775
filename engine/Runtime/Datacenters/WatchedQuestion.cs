using Praetor.Core.State;
using Praetor.Core.Views;

namespace Praetor.Runtime.Datacenters;

/// <summary>A read of the datacenter, as a request and as a topic. Its resource identifies it in the cache.</summary>
public abstract record WatchedQuestion(string Resource, ViewTopic? Topic) : TypedRequest("GET", Resource)
{
    /// <summary>Makes the answer from the topic's state. A value without an index of its own gets the given one.</summary>
    public abstract DatacenterAnswer AnswerIn(StateRoot state, long index = 0);

    /// <summary>Returns an answer that keeps its value, once that has been read.</summary>
    public abstract DatacenterAnswer Typed(DatacenterAnswer answer);
}

/// <summary>A question with the type of its answer.</summary>
/// <param name="Resource">Escaped path with the query.</param>
/// <param name="Topic">The topic that has the answer; null if only the HTTP API has.</param>
/// <param name="Answer">Makes the answer from the topic's state.</param>
/// <param name="Read">Reads the JSON of another process.</param>
public sealed record WatchedQuestion<T>(string Resource, ViewTopic? Topic, Func<StateRoot, DatacenterAnswer<T>> Answer,
    Func<ReadOnlyMemory<byte>, T> Read) : WatchedQuestion(Resource, Topic) where T : class
{
    /// <inheritdoc/>
    public override DatacenterAnswer AnswerIn(StateRoot state, long index = 0) =>
        Answer(state) is var answer && answer.Index == 0 && index > 0 && answer.Value is { } value ? new(value, index) : answer;

    /// <inheritdoc/>
    public override DatacenterAnswer Typed(DatacenterAnswer answer) => answer.As(Read);
}
