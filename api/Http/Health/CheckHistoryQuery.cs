using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.History;

namespace Praetor.Api.Http.Health;

/// <summary>health/checks with <c>history</c>, which Consul does not have: the last status changes of those checks, the oldest first.</summary>
internal sealed class CheckHistoryQuery(ServiceChecksQuery checks) : BlockingQuery
{
    private const int MaxRows = 1000;

    public override WatchTopic Topic => checks.Topic;

    public override long IndexOf(StateRoot root) => checks.IndexOf(root);

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        IEnumerable<(CheckRecord Check, PastStatus Status)> changes = checks.ChecksIn(root)
            .SelectMany(check => root.History.OfCheck(check.Node, check.CheckId).Select(status => (check, status)));
        json.BeginArray();
        foreach ((CheckRecord check, PastStatus status) in changes.OrderBy(static change => change.Status.Index).TakeLast(MaxRows))
        {
            json.BeginObject();
            json.Member("Node"u8, check.Node);
            json.Member("CheckID"u8, check.CheckId);
            json.Member("Name"u8, check.Name);
            json.Member("ServiceID"u8, check.ServiceId);
            json.Member("Status"u8, status.Status);
            json.Member("Output"u8, status.Output);
            json.Member("ModifyIndex"u8, status.Index);
            WriterJson.Write(json, status.Writer);
            json.EndObject();
        }

        json.EndArray();
        return ReadOutcome.Found;
    }
}
