using Praetor.Core.Codec;
using Praetor.Core.Mesh.Supply;

namespace Praetor.Api.ProxyConfig;

/// <summary>What a proxy of any kind has received, for its reports (mesh 14). Immutable.</summary>
/// <param name="Intentions">The hash of each service's intentions that it has.</param>
/// <param name="Refusal">Null unless its token is refused.</param>
/// <param name="BehindSince">Null while its plan is current.</param>
internal sealed record ProxyStanding(IReadOnlyList<string> Intentions, RefusalReport? Refusal = null, DateTimeOffset? BehindSince = null)
{
    /// <summary>That of a proxy without a plan.</summary>
    public static ProxyStanding None { get; } = new([]);

    /// <summary>The start of its last refusal, even of one that was over between two looks. Its agent may have reported that.</summary>
    public DateTimeOffset? LastRefusal { get; init; }

    /// <summary>Only for an Envoy. A built-in proxy reports all its upstreams.</summary>
    public IReadOnlyList<FarMember> FarMembers { get; init; } = [];

    /// <summary>Its members of a report.</summary>
    public (string, object?)[] Members =>
    [
        (nameof(Intentions), Intentions),
        (RefusalReport.Member, Refusal?.ToJson()),
        (nameof(BehindSince), BehindSince is { } since ? GoTime.Format(since) : null),
    ];

    /// <summary>Changes when the leader should learn of it at once.</summary>
    public string News => $"{Refusal?.Protection} {LastRefusal?.Ticks} {string.Join(' ', Intentions)}";
}
