using Praetor.Core.Codec;

namespace Praetor.Core.State.PreparedQueries;

/// <summary>A prepared query (http-core 9): a stored query for a service, with an id and an optional name. Immutable.</summary>
[Record(Version = 1, GoType = "", GoGroup = "Query*Options"), Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed partial record PreparedQuery
{
    /// <summary>The UUID of the query. The servers choose it, so it must be empty when a query is created.</summary>
    [Field(1, "ID")] public string Id { get; init; } = "";

    /// <summary>
    /// The name by which the query is executed, in DNS as <c>NAME.query.consul</c>; it must be unique, ignoring case. A template answers
    /// for all names that begin with its name. A query that has no name and is no template needs a <c>Session</c>.
    /// </summary>
    [Field(2)] public string Name { get; init; } = "";

    /// <summary>The ID of a session whose end deletes the query. It is required if the query has no name and is no template.</summary>
    [Field(3)] public string Session { get; init; } = "";

    /// <summary>
    /// An ACL token whose rights are used to find instances, instead of the caller's. Every caller that executes the query then sees what
    /// this token may read. Answers hide it from callers without <c>acl:write</c>.
    /// </summary>
    [Field(4)] public string Token { get; init; } = "";

    /// <summary>
    /// Set it to <c>name_prefix_match</c>, the only type, to make the query a template for all names that begin with <c>Name</c>. The texts
    /// in <c>Service</c> may then contain <c>${name.full}</c>, <c>${name.prefix}</c>, <c>${name.suffix}</c> and <c>${match(N)}</c>.
    /// </summary>
    [Field(5, "Template.Type")] public string TemplateType { get; init; } = "";

    /// <summary>
    /// A regular expression that a template applies to the whole requested name. <c>${match(1)}</c> stands for its first group, and is
    /// empty if the name does not match.
    /// </summary>
    [Field(6, "Template.Regexp")] public string TemplateRegexp { get; init; } = "";

    /// <summary>
    /// Makes a template drop the tags that are empty once their variables are filled in. Otherwise such a tag matches no instance.
    /// </summary>
    [Field(7, "Template.RemoveEmptyTags")] public bool RemoveEmptyTags { get; init; }

    /// <summary>Which instances the query finds, and where it looks if this datacenter has none.</summary>
    [Field(8)] public QueriedService Service { get; init; } = new();

    /// <summary>
    /// How long resolvers may cache the DNS answers of the query, such as <c>10s</c>. Without it, the agent's TTL for the service applies.
    /// </summary>
    /// <remarks>As text.</remarks>
    [Field(9, "DNS.TTL")] public string DnsTtl { get; init; } = "";

    /// <summary>The index of the write that created the query. The servers set it.</summary>
    [Field(10, FieldStyle.Index | FieldStyle.FromServers)] public long CreateIndex { get; init; }

    /// <summary>The index of the write that last changed the query. The servers set it.</summary>
    [Field(11, FieldStyle.Index | FieldStyle.FromServers)] public long ModifyIndex { get; init; }

    /// <summary>True if the query is a template, which is rendered for the requested name.</summary>
    public bool IsTemplate => TemplateType.Length > 0;

    /// <summary>True if no right to a name applies (acl 7). A template without a name answers for all names, so the right to all of them does.</summary>
    public bool IsUnnamed => Name.Length == 0 && !IsTemplate;

    /// <summary>Writes the query for the log, snapshots and other nodes.</summary>
    [Mapping]
    public partial void Write(FieldWriter writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The record is malformed.</exception>
    [Mapping]
    public static partial PreparedQuery Read(ref FieldReader reader);
}

/// <summary>A place to query if the datacenter has no instance. Exactly one of the two is set.</summary>
/// <param name="Peer">The name of a cluster peer whose imported instances are tried. Set either this or <c>Datacenter</c>.</param>
/// <param name="Datacenter">The name of a datacenter to try. Set either this or <c>Peer</c>.</param>
[Record(GoType = "QueryFailoverTarget"), Field(FieldStyle.Shown)]
public sealed record FailoverTarget(string Peer, string Datacenter);

/// <summary>The service part of a prepared query. Immutable.</summary>
[Record(GoType = "ServiceQuery", GoGroup = "Query*Options"), Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed partial record QueriedService
{
    /// <summary>The name of the service to find. It is required.</summary>
    [Field(1, "Service")] public string Name { get; init; } = "";

    /// <summary>A field of Consul Enterprise. A query with a value here is refused.</summary>
    [Field(2)] public string SamenessGroup { get; init; } = "";

    /// <summary>
    /// How many other datacenters to try, the nearest by round-trip time first, if this one has no healthy instance that matches. It cannot
    /// be combined with <c>Targets</c>.
    /// </summary>
    [Field(3, "Failover.NearestN")] public int NearestN { get; init; }

    /// <summary>
    /// The datacenters to try in this order, after those of <c>NearestN</c>, until one has an instance. It cannot be combined with
    /// <c>Targets</c>.
    /// </summary>
    [Field(4, "Failover.Datacenters")] public IReadOnlyList<string>? FailoverDatacenters { get; init; }

    /// <summary>
    /// The datacenters and cluster peers to try in this order, until one has an instance. It cannot be combined with <c>NearestN</c> or
    /// <c>Datacenters</c>.
    /// </summary>
    [Field(5, "Failover.Targets")] public IReadOnlyList<FailoverTarget>? FailoverTargets { get; init; }

    /// <summary>
    /// Also leaves out instances that have a check with the status <c>warning</c>. Those with a critical check are always left out.
    /// </summary>
    [Field(6)] public bool OnlyPassing { get; init; }

    /// <summary>The IDs of checks that do not count for the health of an instance.</summary>
    [Field(7, "IgnoreCheckIDs")] public IReadOnlyList<string>? IgnoreCheckIds { get; init; }

    /// <summary>
    /// Sorts the instances by their estimated round-trip time from this node; without it they are shuffled. <c>_agent</c> stands for the
    /// agent that is asked, and <c>_ip</c> for the node with the caller's IP address. The parameter <c>near</c> of a request overrides it.
    /// </summary>
    [Field(8)] public string Near { get; init; } = "";

    /// <summary>
    /// The tags that an instance must all have, ignoring case. A tag with a leading <c>!</c> is one that it must not have.
    /// </summary>
    [Field(9)] public IReadOnlyList<string>? Tags { get; init; }

    /// <summary>The keys and values that the <c>Meta</c> of an instance's node must all have.</summary>
    [Field(10)] public IReadOnlyDictionary<string, string>? NodeMeta { get; init; }

    /// <summary>The keys and values that the <c>Meta</c> of an instance must all have.</summary>
    [Field(11)] public IReadOnlyDictionary<string, string>? ServiceMeta { get; init; }

    /// <summary>Returns the endpoints of the service in the mesh, such as its sidecars, instead of its own instances.</summary>
    [Field(12)] public bool Connect { get; init; }

    /// <summary>The cluster peer that the service is imported from. Without it, the query finds instances of this cluster.</summary>
    [Field(13)] public string Peer { get; init; } = "";

    [Mapping]
    internal partial void Write(FieldWriter writer);

    [Mapping]
    internal static partial QueriedService Read(ref FieldReader reader);

    private static int NearestNOfRead(ref FieldReader reader) => (int)Math.Clamp(reader.Int(), int.MinValue, int.MaxValue);

    private void FailoverTargetsOfWrite(FieldWriter writer) =>
        writer.TextList(FailoverTargets?.SelectMany(static target => new[] { target.Peer, target.Datacenter }).ToArray());

    private static FailoverTarget[]? FailoverTargetsOfRead(ref FieldReader reader) => reader.TextList() switch
    {
        null => null,
        var flat when flat.Length % 2 == 0 =>
            [.. Enumerable.Range(0, flat.Length / 2).Select(i => new FailoverTarget(flat[2 * i], flat[(2 * i) + 1]))],
        _ => throw new InvalidDataException("a failover target without its other half"),
    };
}
