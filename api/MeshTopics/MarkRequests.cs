using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.MeshTopics;

/// <summary>The digests that an agent has given to a proxy in another process, while its token worked. Immutable.</summary>
/// <param name="Seal">Of the mark.</param>
/// <param name="Digests">By <see cref="ServiceAccess.Hash"/>.</param>
internal sealed record GivenMarks(string Seal, IReadOnlyDictionary<string, string> Digests)
{
    /// <summary>The id of the proxy follows. GET gives digests, and PUT judges a mark.</summary>
    public const string Path = "/v1/internal/mesh/mark/";

    /// <summary>An agent that has restarted learns again what the mark stands for, and one with a new key gives a new mark.</summary>
    private static readonly SubscriptionPolicy s_policy = SubscriptionPolicy.LastGood.PolledEvery(TimeSpan.FromMinutes(1));

    public static Topic<GivenMarks> TopicOf(string id, AccessSubject subject) =>
        new(new ApiQuery(Path + Uri.EscapeDataString(id)).With("subject", subject.Name).ToString(), s_policy)
        {
            FromBody = Read,
            Sharing = Sharing.None,
        };

    public static GivenMarks Read(ReadOnlyMemory<byte> answer)
    {
        using var json = JsonDocument.Parse(answer);
        return new(json.RootElement.Text(nameof(Seal)),
            json.RootElement.Field(nameof(Digests)).Members().ToDictionary(static each => each.Name, static each => each.Value.AsText()));
    }

    /// <summary>Returns the mark of some intentions; null if the agent has read others.</summary>
    public AccessMark? MarkOf(AccessSubject subject, ProxyAccess access) => Array.TrueForAll(access.Hashes, Digests.ContainsKey)
        ? new(Array.ConvertAll(access.Hashes, hash => Digests[hash]), Seal, subject)
        : null;

    public void Write(GoJsonWriter json) =>
        json.Any(JsonValues.Object((nameof(Seal), Seal), (nameof(Digests), JsonValues.Map(Digests, each => each.Key, each => each.Value))));
}

/// <summary>A proxy without a plan asks whether it may go on admitting. It needs no token.</summary>
/// <param name="Node">Empty for that of the asked agent.</param>
/// <param name="Id">Of the proxy.</param>
/// <param name="Mark">Of the intentions that it has.</param>
/// <param name="Refusal">How it stands. Null if it was only told that it is not registered.</param>
internal sealed record MarkQuestion(string Node, string Id, AccessMark Mark, RefusalReport? Refusal) : TypedRequest("PUT")
{
    /// <summary>The id of the check of a proxy that has registered itself ends in this.</summary>
    public const string HeartbeatSuffix = "-ttl";

    /// <summary>If it is set, the proxy asks nothing. It only gives that check the status that its token no longer may.</summary>
    public bool? IsServing { get; init; }

    public override string Resource => new ApiQuery(GivenMarks.Path + Uri.EscapeDataString(Id)).WithOptional("node", Node).ToString();

    public override ReadOnlyMemory<byte> Body => CompactJson.BytesOf(json =>
        json.Any(JsonValues.Object((nameof(Mark), Mark.Text), (RefusalReport.Member, Refusal?.ToJson()), ("Serving", IsServing))));

    /// <summary>Reads a body; null if it has no mark.</summary>
    public static MarkQuestion? Read(string node, string id, byte[] body)
    {
        try
        {
            return new GoJsonReader(body).ReadAny() is SortedList<string, object?> members
                && AccessMark.In(members.GetValueOrDefault(nameof(Mark)) as string ?? "") is { } mark
                && (mark.Subject.IsGateway || mark.Digests.Count == 1)
                    ? new(node, id, mark, RefusalReport.In(members)) { IsServing = members.GetValueOrDefault("Serving") as bool? }
                    : null;
        }
        catch (GoJsonException)
        {
            return null;
        }
    }
}

/// <summary>The answer to a <see cref="MarkQuestion"/>. It names nobody. Immutable.</summary>
/// <param name="Verdict">About its intentions.</param>
/// <param name="IsRegistered">True if the proxy is registered, although its token may not see that.</param>
internal sealed record MarkAnswer(AccessVerdict Verdict, bool IsRegistered)
{
    private static readonly SubscriptionPolicy s_policy = SubscriptionPolicy.LastGood.PolledEvery(TimeSpan.FromMilliseconds(500));

    /// <summary>Returns the topic of the verdict. Each request also reports how the proxy stands, so it is made anew.</summary>
    public static Topic<MarkAnswer> TopicOf(Func<MarkQuestion> request) => new("verdict", s_policy)
    {
        Fetch = (send, cancellation) => send(request(), cancellation),
        FromBody = Read,
        Sharing = Sharing.None,
    };

    public static MarkAnswer Read(ReadOnlyMemory<byte> answer)
    {
        using var json = JsonDocument.Parse(answer);
        bool isKnown = Enum.TryParse(json.RootElement.Text(nameof(Verdict)), out AccessVerdict verdict);
        return new(isKnown ? verdict : AccessVerdict.Unknown, json.RootElement.IsSet("Registered"));
    }

    public void Write(GoJsonWriter json) =>
        json.Any(JsonValues.Object((nameof(Verdict), Verdict.ToString()), ("Registered?", IsRegistered)));
}
