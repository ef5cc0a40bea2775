namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>Lists pods in a finding.</summary>
internal static class PodNames
{
    private const int MaxNamed = 3;

    /// <summary>Returns the first few by the alphabet, and the number of the others.</summary>
    public static string Some(IReadOnlyCollection<string> pods) =>
        string.Join(", ", pods.Order(StringComparer.Ordinal).Take(MaxNamed))
        + (pods.Count > MaxNamed ? $" and {pods.Count - MaxNamed} more" : "");
}
