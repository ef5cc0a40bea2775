using System.Text.Json.Nodes;
using Praetor.Core.Codec;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Where a filter goes in a list of network or HTTP filters.</summary>
/// <param name="Location">As the argument of that name. Empty for before the named filter if there is one, else before the last.</param>
/// <param name="FilterName">The filter that the location refers to; empty for the last one.</param>
internal sealed record FilterPlace(string Location, string FilterName)
{
    /// <summary>Just before the router or the TCP proxy.</summary>
    public static readonly FilterPlace BeforeLast = new("BeforeLast", "");

    /// <summary>Reads InsertOptions.</summary>
    public static FilterPlace Of(Arguments? options)
    {
        if (options is null)
            return BeforeLast;
        var place = new FilterPlace(options.Text("Location"), options.Text("FilterName"));
        string[] byName = ["BeforeFirstMatch", "BeforeLastMatch", "AfterFirstMatch", "AfterLastMatch"];
        // Given a FilterName, Consul puts the filter first for each Location that it does not know, also for BeforeLast.
        if (place is { FilterName.Length: > 0, Location: not ("" or "Last") } && !byName.Contains(place.Location))
        {
            options.Remark("FilterName", "has no effect with this Location: the filter comes first");
            return new FilterPlace("First", "");
        }

        options.Choice("Location", byName[0], ["First", "BeforeLast", .. byName]);
        if (place.FilterName.Length == 0 && place.IsAfter)
            throw options.Error("FilterName", $"is required with the Location {place.Location}");
        return place;
    }

    private bool IsAfter => Location.StartsWith("After", StringComparison.Ordinal);

    public void InsertHttp(JsonObject manager, JsonObject filter)
    {
        foreach (JsonArray filters in Shapes.HttpFilterLists(manager))
            Insert(filters, filter);
    }

    public void InsertNetwork(JsonObject chain, JsonObject filter) => Insert(chain.ListAt("filters"), filter);

    private void Insert(JsonArray filters, JsonObject filter)
    {
        int index = Location == "First" ? 0 : FilterName.Length == 0 ? filters.Count - 1 : IndexOfMatch(filters) + (IsAfter ? 1 : 0);
        if (index < 0 || index >= filters.Count)
            throw new FormatException("its filter would be the last one, which must be the router or a proxy");
        filters.Insert(index, filter.Copy());
    }

    private int IndexOfMatch(JsonArray filters)
    {
        List<string> names = [.. filters.Select(static filter => (filter as JsonObject).Text("name"))];
        int index = Location.EndsWith("LastMatch", StringComparison.Ordinal) ? names.LastIndexOf(FilterName) : names.IndexOf(FilterName);
        if (index < 0 && Location.Length == 0)
            return names.Count - 1;
        return index >= 0 ? index : throw new FormatException($"a filter chain has no filter {GoQuote.Quote(FilterName)}");
    }
}
