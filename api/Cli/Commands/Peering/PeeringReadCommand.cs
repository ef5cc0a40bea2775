using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl;
using Praetor.Api.Client;
using Praetor.Core;

namespace Praetor.Api.Cli.Commands.Peering;

/// <summary>peering read (mesh 13).</summary>
internal class PeeringReadCommand : PeeringCommand
{
    /// <inheritdoc/>
    public override string Usage => "peering read [options] -name NAME";

    /// <inheritdoc/>
    public override string Description => "Shows a peering and the status of its stream.";

    /// <inheritdoc/>
    protected override async Task<int> RunAsync(CliCall call, ConsulClient client, string name, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync(QueryOf(name), cancellation).ConfigureAwait(false);
        return answer.IsNotFound ? call.Io.Fail($"No peering with name {name} found.") : Print(call, answer, "Error reading peering", TextOf);
    }

    /// <summary>The peering as text for people.</summary>
    protected virtual string TextOf(JsonElement peering)
    {
        var page = new AclPage(withMeta: true);
        foreach (string field in new[] { "Name", "ID", "State", "DeletedAt" })
            page.FieldIfSet(field, peering.Text(field));
        page.Section("Meta:", MetaOf(peering), page.Line, "    ");
        NextBlock(23);
        page.Field("Peer ID", peering.Text("PeerID"));
        page.Field("Peer Server Name", peering.Text("PeerServerName"));
        page.Field("Peer CA Pems", $"{peering.Strings("PeerCAPems").Length}");
        page.Section("Peer Server Addresses:", peering.Strings("PeerServerAddresses"), page.Line, "    ");
        NextBlock(19);
        page.Field("Imported Services", CountOf(peering, "ImportedServices"));
        page.Field("Exported Services", CountOf(peering, "ExportedServices"));
        NextBlock(19);
        foreach (string message in new[] { "Heartbeat", "Send", "Receive" })
            page.Field($"Last {message}", Texts.FirstOf(peering.Field("StreamStatus").Text($"Last{message}"), "<nil>"));
        page.FieldIfSet("Last Error", peering.Field("StreamStatus").Text("LastError"));
        NextBlock(14);
        page.Meta(peering);
        return page.ToString();

        void NextBlock(int labelWidth)
        {
            page.Line();
            page.LabelWidth = labelWidth;
        }
    }
}
