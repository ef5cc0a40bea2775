using Praetor.Core.Json;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Proxies;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Reads what <see cref="PlanJson"/> writes. Unknown members are those of a newer release, and are ignored.</summary>
public static class PlanReader
{
    /// <summary>Reads a plan.</summary>
    /// <exception cref="GoJsonException">It is no plan, or a member has a wrong type.</exception>
    public static ProxyPlan Read(ReadOnlySpan<byte> json) =>
        Read(new DocumentPart(new GoJsonReader(json).ReadAny(), new DocumentReader(DocumentSource.State)));

    internal static ProxyPlan Read(DocumentPart document)
    {
        ProxyPlan plan = PlanJson.ReadProxyPlan(document) with { Problems = [.. ProblemJson.Read(document.Members)] };
        DocumentReader reader = document.Reader;
        return reader.Problems.Count == 0 && plan.Id.Length > 0 ? plan : throw new GoJsonException($"not the plan of a proxy: {string.Join(", ", reader.Problems)}");
    }
}
