using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Runtime.Gossip;

namespace Praetor.Api.Integrations.CloudJoin;

/// <summary>Asks one cloud for the addresses of members.</summary>
internal interface ICloudProvider
{
    /// <summary>The keys of a line that it reads.</summary>
    string[] Keys { get; }

    /// <summary>Those that every line must have.</summary>
    string[] RequiredKeys => [];

    /// <summary>The addresses that a line stands for, with a port where the cloud knows one.</summary>
    /// <exception cref="IOException">It could not be asked; the message holds no value of the line.</exception>
    Task<IReadOnlyList<string>> FindAsync(CloudJoinLine line, CloudClient client, CancellationToken cancellation);
}

/// <summary>The clouds that retry_join can ask.</summary>
internal static class CloudProviders
{
    private const int MaxPages = 100;

    private static readonly SortedList<string, ICloudProvider> s_all = new(StringComparer.Ordinal)
    {
        ["aws"] = new AwsProvider(),
        ["azure"] = new AzureProvider(),
        ["gce"] = new GceProvider(),
        ["k8s"] = new KubernetesProvider(),
        ["srv"] = new SrvProvider(),
    };

    /// <summary>Their names.</summary>
    public static IEnumerable<string> Names => s_all.Keys;

    /// <summary>The provider of a name, or null.</summary>
    public static ICloudProvider? Find(string name) => s_all.GetValueOrDefault(name);

    /// <summary>Collects a list that comes in pages.</summary>
    /// <param name="addPage">Adds the page of a token, which is empty at first. Returns the next token; empty at the end.</param>
    public static async Task<List<T>> ReadPagesAsync<T>(Func<string, List<T>, Task<string>> addPage)
    {
        var found = new List<T>();
        var next = await addPage("", found).ConfigureAwait(false);
        for (var pages = 1; pages < MaxPages && next.Length > 0; pages++)
            next = await addPage(next, found).ConfigureAwait(false);
        return found;
    }
}

/// <summary>One line of retry_join as a source of addresses.</summary>
internal sealed class CloudSeeds(CloudJoinLine line, CloudClient client) : ISeedSource
{
    /// <inheritdoc/>
    public string Name => line.ToString();

    /// <inheritdoc/>
    public Task<IReadOnlyList<string>> FindAsync(CancellationToken cancellation) =>
        CloudClient.GuardAsync(() => CloudProviders.Find(line.Provider)!.FindAsync(line, client, cancellation));
}
