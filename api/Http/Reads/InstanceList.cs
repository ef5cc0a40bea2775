using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Http.Reads;

/// <summary>How an instance is shown.</summary>
internal delegate void InstanceForm(GoJsonWriter json, ServiceInstance instance);

/// <summary>An instance that is not decoded.</summary>
internal sealed record ListedInstance(ServiceView View, RosterEntry Entry);

/// <summary>An answer that lists instances, in one state. It decodes only those that are selected, and have no piece yet.</summary>
/// <param name="Views">The services, in order.</param>
/// <param name="Candidates">Returns the entries that may be selected, in order.</param>
/// <param name="Keeps">True if one is.</param>
/// <param name="Form">Writes an instance.</param>
/// <param name="WithChecks">False if the form shows no checks.</param>
internal sealed record InstanceList(
    IEnumerable<ServiceView> Views, Func<ServiceView, IEnumerable<RosterEntry>> Candidates, Func<ServiceView, RosterEntry, bool> Keeps,
    InstanceForm Form, bool WithChecks)
{
    /// <summary>A shorter list is rendered whole. Such lists are many, and would displace the long ones of their service.</summary>
    public const int MinPieces = 8;

    /// <summary>Returns the candidates of all services.</summary>
    public IEnumerable<ListedInstance> All()
    {
        foreach (ServiceView view in Views)
        {
            foreach (RosterEntry entry in Candidates(view))
                yield return new(view, entry);
        }
    }

    /// <summary>Returns them as rows, for an answer that is not shared.</summary>
    public RowList RowsOf(IEnumerable<ListedInstance> ordered, Func<ServiceInstance, ServiceInstance> show) => RowList.Of(
        ordered, row => Keeps(row.View, row.Entry), (json, row) => Form(json, show(Decode(row.View, row.Entry, keep: true))));

    /// <summary>Puts the body together. Null if it is too long.</summary>
    /// <param name="request">Determines the indentation, and lends its buffer.</param>
    /// <param name="earlier">Lists with pieces of the same form, the most similar first.</param>
    /// <param name="isTooLong">Gets the length so far, and how much of that is new memory.</param>
    public BodyPart[]? Render(ApiRequest request, List<PieceCursor> earlier, Func<long, long, bool> isTooLong)
    {
        var runs = new RunCutter();
        foreach (ServiceView view in Views)
        {
            foreach (RosterEntry entry in Candidates(view))
            {
                if (!Keeps(view, entry))
                    continue;
                runs.Add(PieceOf(view, entry, earlier, request));
                if (isTooLong(runs.Length, runs.NewBytes))
                    return null;
            }
        }

        bool endsLine = request.Query.Has("pretty");
        if (runs.Count == 0)
            return [new((endsLine ? "[]\n"u8 : "[]"u8).ToArray())];
        BodyPart[] parts = runs.Finish(endsLine ? "\n]\n"u8 : request.IsPretty ? "\n]"u8 : "]"u8);
        return runs.Count < MinPieces && parts is [var only] ? [new(only.Bytes)] : parts;
    }

    private Piece PieceOf(ServiceView view, RosterEntry entry, List<PieceCursor> earlier, ApiRequest request)
    {
        for (int i = 0; i < earlier.Count && (entry.NamesItsChecks || !WithChecks); i++)
        {
            if (earlier[i].TryFind(entry, WithChecks, out Piece known))
                return known;
        }

        // Behind a bracket it gets the indentation of an item.
        GoJsonWriter json = request.BeginJson();
        json.BeginArray();
        Form(json, Decode(view, entry, keep: false));
        json.Flush();
        return new Piece(entry, request.Rendering.Span[1..].ToArray(), Run: null, Position: 0);
    }

    private ServiceInstance Decode(ServiceView view, RosterEntry entry, bool keep) =>
        WithChecks ? view.InstanceOf(entry, keep) : new(view.NodeOf(entry, keep), view.ServiceOf(entry, keep), []);
}
