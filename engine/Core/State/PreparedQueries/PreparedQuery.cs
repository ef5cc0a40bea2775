using Praetor.Core.Codec;

namespace Praetor.Core.State.PreparedQueries;

/// <summary>A prepared query (http-core 9): a stored query for a service, with an id and an optional name. Immutable.</summary>
[Record(Version = 1, GoType = "", GoGroup = "Query*Options"), Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed partial record PreparedQuery
{
    /// <summary>UUID.</summary>
    [Field(1, "ID")] public string Id { get; init; } = "";

    /// <summary>Unique name, ignoring case. Optional. A template answers for all names with this prefix.</summary>
    [Field(2)] public string Name { get; init; } = "";

    /// <summary>Session whose end deletes the query. Optional.</summary>
    [Field(3)] public string Session { get; init; } = "";

    /// <summary>Token to execute the query with; empty uses the caller's. Secret.</summary>
    [Field(4)] public string Token { get; init; } = "";

    /// <summary>The type of the template; empty if the query is no template.</summary>
    [Field(5, "Template.Type")] public string TemplateType { get; init; } = "";

    /// <summary>The expression that a template applies to the requested name.</summary>
    [Field(6, "Template.Regexp")] public string TemplateRegexp { get; init; } = "";

    /// <summary>True if a template drops the tags that it renders as empty.</summary>
    [Field(7, "Template.RemoveEmptyTags")] public bool RemoveEmptyTags { get; init; }

    /// <summary>The service to find.</summary>
    [Field(8)] public QueriedService Service { get; init; } = new();

    /// <summary>TTL of DNS answers as text; empty uses that of the service.</summary>
    [Field(9, "DNS.TTL")] public string DnsTtl { get; init; } = "";

    /// <summary>Log index of creation.</summary>
    [Field(10, FieldStyle.Index | FieldStyle.FromServers)] public long CreateIndex { get; init; }

    /// <summary>Log index of the last change.</summary>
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
/// <param name="Peer">Name of a cluster peer, or empty.</param>
/// <param name="Datacenter">Name of a datacenter, or empty.</param>
[Record(GoType = "QueryFailoverTarget"), Field(FieldStyle.Shown)]
public sealed record FailoverTarget(string Peer, string Datacenter);

/// <summary>The service part of a prepared query. Immutable.</summary>
[Record(GoType = "ServiceQuery", GoGroup = "Query*Options"), Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed partial record QueriedService
{
    /// <summary>Name of the service.</summary>
    [Field(1, "Service")] public string Name { get; init; } = "";

    /// <summary>An Enterprise field; refused unless empty.</summary>
    [Field(2)] public string SamenessGroup { get; init; } = "";

    /// <summary>Number of other datacenters to try, by round-trip time.</summary>
    [Field(3, "Failover.NearestN")] public int NearestN { get; init; }

    /// <summary>Other datacenters to try, in order.</summary>
    [Field(4, "Failover.Datacenters")] public IReadOnlyList<string>? FailoverDatacenters { get; init; }

    /// <summary>Other places to try, in order.</summary>
    [Field(5, "Failover.Targets")] public IReadOnlyList<FailoverTarget>? FailoverTargets { get; init; }

    /// <summary>True to exclude instances with warnings.</summary>
    [Field(6)] public bool OnlyPassing { get; init; }

    /// <summary>Ids of checks to ignore.</summary>
    [Field(7, "IgnoreCheckIDs")] public IReadOnlyList<string>? IgnoreCheckIds { get; init; }

    /// <summary>Node from which to sort by round-trip time; <c>_agent</c> and <c>_ip</c> stand for the client.</summary>
    [Field(8)] public string Near { get; init; } = "";

    /// <summary>Tags that an instance must have; with a leading '!' it must not have them.</summary>
    [Field(9)] public IReadOnlyList<string>? Tags { get; init; }

    /// <summary>Metadata that the node must have.</summary>
    [Field(10)] public IReadOnlyDictionary<string, string>? NodeMeta { get; init; }

    /// <summary>Metadata that the instance must have.</summary>
    [Field(11)] public IReadOnlyDictionary<string, string>? ServiceMeta { get; init; }

    /// <summary>True to return the mesh endpoints of the service.</summary>
    [Field(12)] public bool Connect { get; init; }

    /// <summary>Cluster peer that the service is imported from. Optional.</summary>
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
