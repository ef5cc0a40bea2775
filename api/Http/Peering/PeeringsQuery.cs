using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.State;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Peering;

namespace Praetor.Api.Http.Peering;

/// <summary>One peering or all, with the status of their streams (mesh 10). One object for each request.</summary>
/// <param name="name">Name of the peering; null for all.</param>
internal sealed class PeeringsQuery(string? name) : BlockingQuery
{
    private IReadOnlyList<StreamStatus> _streams = [];

    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Peerings);

    public override long IndexOf(StateRoot root) => (name is null ? null : root.Peerings.Find(name)?.ModifyIndex) ?? root.Peerings.Index;

    public override object? ContentOf(StateRoot root) => name is not null && root.Peerings.Find(name) is null ? Missing : null;

    /// <summary>Runs after the wait, so the status is as new as the records.</summary>
    public override async ValueTask<StateRoot> VisibleAsync(StateRoot root, ApiRequest request)
    {
        request.Require(new AclRight(AclResource.Peering, AclLevel.Read));
        _streams = await request.Services.Peerings.StreamsAsync(isList: name is null, request.Aborted).ConfigureAwait(false);
        return root;
    }

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        if (name is null)
        {
            json.List(root.Peerings.All(), (json, each) => Write(json, root, each));
            return ReadOutcome.Found;
        }

        if (root.Peerings.Find(name) is not { } peering)
            return ReadOutcome.Refused(404, $"Peering not found for {GoQuote.Quote(name)}");
        Write(json, root, peering);
        return ReadOutcome.Found;
    }

    private static string StateOf(PeeringRecord peering, StreamStatus? stream) => peering.State switch
    {
        PeeringState.Deleting => "DELETING",
        PeeringState.Terminated => "TERMINATED",
        _ when stream is { IsConnected: true } => "ACTIVE",
        _ when stream is { Error.Length: > 0 } || peering.LostAt is not null => "FAILING",
        PeeringState.Establishing => "ESTABLISHING",
        _ => "PENDING",
    };

    private static void WriteIfAny(GoJsonWriter json, ReadOnlySpan<byte> member, IReadOnlyList<string> items)
    {
        if (items.Count == 0)
            return;
        json.Name(member);
        json.StringList(items);
    }

    private static void WriteStream(GoJsonWriter json, StateRoot root, PeeringRecord peering, StreamStatus? stream)
    {
        json.BeginObject();
        json.Name("ImportedServices"u8);
        json.StringList(peering.Remote.Services.Count > 0 ? peering.Remote.Services : null);
        json.Name("ExportedServices"u8);
        json.StringList(stream?.LastSend is not null && !peering.HasEnded && PeerExports.NamesFor(root, peering.Name) is { Count: > 0 } exported ? exported : null);
        WriteTime("LastHeartbeat"u8, stream?.LastHeartbeat);
        WriteTime("LastReceive"u8, stream?.LastReceive);
        WriteTime("LastSend"u8, stream?.LastSend);
        json.MemberIfNotEmpty("LastError"u8, stream?.Error ?? "");
        if (peering.LostAt is { } lost)
            json.Member("LostAt"u8, GoTime.Format(lost));
        json.EndObject();

        void WriteTime(ReadOnlySpan<byte> member, DateTimeOffset? time)
        {
            json.Name(member);
            json.NullableString(stream is null ? null : GoTime.Format(time ?? default));
        }
    }

    private void Write(GoJsonWriter json, StateRoot root, PeeringRecord peering)
    {
        StreamStatus? stream = _streams.FirstOrDefault(each => each.Id == peering.Id);
        json.BeginObject();
        json.Member("ID"u8, peering.Id);
        json.Member("Name"u8, peering.Name);
        if (peering.DeletedAt is { } deleted)
            json.Member("DeletedAt"u8, GoTime.Format(deleted));
        if (peering.Meta is { Count: > 0 })
        {
            json.Name("Meta"u8);
            json.StringMap(peering.Meta);
        }

        json.Member("State"u8, StateOf(peering, stream));
        if (peering.IsDialer)
        {
            json.Member("PeerID"u8, peering.PeerId);
            WriteIfAny(json, "PeerCAPems"u8, peering.Remote.Roots);
            json.Member("PeerServerName"u8, peering.Remote.ServerName);
            WriteIfAny(json, "PeerServerAddresses"u8, peering.Remote.Addresses);
        }

        json.Name("StreamStatus"u8);
        WriteStream(json, root, peering, stream);
        json.Member("CreateIndex"u8, peering.CreateIndex);
        json.Member("ModifyIndex"u8, peering.ModifyIndex);
        json.Name("Remote"u8);
        json.BeginObject();
        json.Member("Partition"u8, "");
        json.Member("Datacenter"u8, peering.Remote.Datacenter);
        json.EndObject();
        json.EndObject();
    }
}
