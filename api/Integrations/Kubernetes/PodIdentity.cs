namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>The name of a pod in the mesh (kubernetes 6.1). The sync, its login and its sidecar must agree on it. Pure.</summary>
internal static class PodIdentity
{
    public const string BindName = $"${{serviceaccount.name}}{Separator}${{serviceaccount.namespace}}";

    /// <summary>Selects the logins for which <see cref="Fault"/> finds nothing wrong with the namespace.</summary>
    public const string Selector = $"serviceaccount.namespace not matches \"{Separator}|{ProxySuffix}$\"";

    public const string ProxySuffix = "-sidecar-proxy";

    /// <summary>With one hyphen, the account a-b in the namespace c would have the name of the account a in b-c.</summary>
    private const string Separator = "--";

    /// <summary>It is a label of a server name.</summary>
    private const int MaxLength = 63;

    public static string Of(string account, string @namespace) => account + Separator + @namespace;

    /// <summary>Returns the ID of a pod's instance of a service, or of its sidecars.</summary>
    public static string IdOf(string service, string pod) => $"{service}.{pod}";

    /// <summary>Returns why an account has no name in the mesh, or null. The right to a service includes that to its sidecars.</summary>
    public static string? Fault(string account, string @namespace) =>
        @namespace.Contains(Separator, StringComparison.Ordinal) || @namespace.EndsWith(ProxySuffix, StringComparison.Ordinal)
            ? $"the name of its namespace has {Separator}, or ends with {ProxySuffix}"
        : account.Contains('.', StringComparison.Ordinal) ? "the name of its service account has a dot"
        : Of(account, @namespace).Length > MaxLength ? $"its name {Of(account, @namespace)} has more than {MaxLength} characters"
        : null;
}
