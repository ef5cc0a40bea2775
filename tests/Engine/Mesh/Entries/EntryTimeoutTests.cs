using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State;

namespace Praetor.Tests.Mesh.Entries;

/// <summary>Which zeros switch a time-out off, and which stand for a field that is not set (dataplane 12.4).</summary>
public sealed class EntryTimeoutTests
{
    [Theory]
    [InlineData("service-defaults", "'LocalRequestTimeoutMs':0", "\"LocalRequestTimeoutMs\":-1")]
    [InlineData("service-resolver", "'RequestTimeout':'0s'", "\"RequestTimeout\":\"-1ns\"")]
    [InlineData("service-router", "'Routes':[{'Destination':{'IdleTimeout':0}}]", "\"IdleTimeout\":\"-1ns\"")]
    public void A_given_zero_is_stored_in_a_form_that_can_be_written_back(string kind, string members, string expected)
    {
        string stored = EntryTexts.Stored(EntryTexts.Document(kind, $"'Name':'db',{members}"));
        Assert.Contains(expected, stored, StringComparison.Ordinal);
        Assert.Equal(stored, EntryTexts.Stored(stored));
    }

    [Theory]
    [InlineData("0", DocumentSource.Client, 0)]
    [InlineData("0", DocumentSource.File, 0)]
    [InlineData("0", DocumentSource.State, 0)]
    [InlineData("'0s'", DocumentSource.Client, -1)]
    public void The_number_0_in_an_http_route_is_what_clients_send_for_no_value(string given, DocumentSource source, long expected)
    {
        string members = $"'Name':'r','Rules':[{{'Filters':{{'TimeoutFilter':{{'RequestTimeout':{given}}}}}}}]";
        var route = (HttpRoute)EntryTexts.Read(EntryTexts.Document("http-route", members), source);
        Assert.Equal(expected, route.Rules![0].Filters!.TimeoutFilter!.RequestTimeoutNs);
    }
}
