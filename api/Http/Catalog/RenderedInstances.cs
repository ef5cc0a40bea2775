using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Catalog;

/// <summary>The JSON of each instance of a view in one form, so that a change renders only its own rows. Thread-safe.</summary>
internal sealed class RenderedInstances(InstanceForm form)
{
    /// <summary>Fewer instances are not worth the memory.</summary>
    public const int MinCount = 32;

    private const int RowBytes = 200;

    /// <summary>Each version has an owner of its own, so that the budget drops only what it has counted.</summary>
    private volatile DerivedAnswers _last = new();

    /// <summary>Writes the array of the selected instances, unless their bytes become too many.</summary>
    public ReadOutcome Write(
        GoJsonWriter json, ServiceInstance[] instances, Predicate<ServiceInstance> isSelected, RenderedBudget budget,
        Func<int, bool> isTooLong)
    {
        Dictionary<ServiceRecord, Row>? before = _last.Find<Dictionary<ServiceRecord, Row>>("");
        var rows = new Dictionary<ServiceRecord, Row>(instances.Length, ReferenceEqualityComparer.Instance);
        using var buffer = new PooledBuffer();
        (var writer, int bytes) = (new GoJsonWriter(), 0);
        json.BeginArray();
        int written = 0;
        foreach (ServiceInstance instance in instances)
        {
            Row? row = before?.GetValueOrDefault(instance.Service) is { } known && known.Shows(instance) ? known : null;
            if (isSelected(instance))
            {
                json.Raw((row ??= Render(instance, writer, buffer)).Json);
                if (isTooLong(written += row.Json.Length))
                    return ReadOutcome.TooLong;
            }

            if (row is not null && rows.TryAdd(instance.Service, row))
                bytes += RowBytes + row.Json.Length;
        }

        json.EndArray();
        var owner = new DerivedAnswers();
        owner.Keep("", rows);
        budget.Add(_last = owner, "", bytes);
        return ReadOutcome.Found;
    }

    private Row Render(ServiceInstance instance, GoJsonWriter writer, PooledBuffer buffer)
    {
        buffer.Clear();
        writer.Reset(buffer, pretty: false);
        form(writer, instance);
        writer.Flush();
        return new Row(instance, buffer.Span.ToArray());
    }

    private sealed record Row(ServiceInstance Of, byte[] Json)
    {
        public bool Shows(ServiceInstance instance) => ReferenceEquals(Of.Node, instance.Node)
            && Of.Checks.AsSpan().SequenceEqual(instance.Checks, (IEqualityComparer<CheckRecord>)ReferenceEqualityComparer.Instance);
    }
}
