using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Filtering;

namespace Praetor.Api.Integrations.CloudJoin;

/// <summary>Instances of Google Compute Engine that run and have a network tag, a label, or both (instances.aggregatedList, v1).</summary>
internal sealed class GceProvider : ICloudProvider
{
    private const string Scope = "https://www.googleapis.com/auth/compute.readonly";

    /// <inheritdoc/>
    public string[] Keys { get; } = ["tag_value", "label_key", "label_value", "project_name", "zone_pattern", "credentials_file"];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> FindAsync(CloudJoinLine line, CloudClient client, CancellationToken cancellation)
    {
        var (tag, label, labelValue) = (line.Get("tag_value"), line.Get("label_key"), line.Get("label_value"));
        if ((label.Length > 0) != (labelValue.Length > 0))
            throw new IOException("label_key and label_value must be given together");
        if (tag.Length + label.Length == 0)
            throw new IOException("tag_value, or label_key and label_value are missing");
        Regex? zones = null;
        if (line.Get("zone_pattern") is { Length: > 0 } pattern && !GoRegex.TryCompile(pattern, out zones, out _))
            throw new IOException("zone_pattern is no regular expression");
        var project = line.Get("project_name");
        if (project.Length == 0)
            project = await GoogleToken.AskMetadataAsync(client, "project/project-id", cancellation).ConfigureAwait(false);
        var token = await GoogleToken.FindAsync(line.Get("credentials_file"), Scope, client, cancellation).ConfigureAwait(false);
        // The setting of Google's own command line for another address of this API.
        var api = Texts.FirstOf(client.Variable("CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE"), "https://compute.googleapis.com/compute/v1/")
            .TrimEnd('/');

        var filter = "(status = RUNNING)" + (label.Length > 0 ? $" AND (labels.{label} = {GoQuote.Quote(labelValue)})" : "");
        try
        {
            return await ListAsync(tag.Length > 0 ? $"{filter} AND (tags.items:{GoQuote.Quote(tag)})" : filter).ConfigureAwait(false);
        }
        catch (CloudRefusalException refusal) when (refusal.Status == HttpStatusCode.BadRequest && tag.Length > 0)
        {
            // The API is known to refuse filters on lists, which tags are. The tag is checked here in any case.
            return await ListAsync(filter).ConfigureAwait(false);
        }

        Task<List<string>> ListAsync(string wanted) => CloudProviders.ReadPagesAsync<string>(async (next, found) =>
        {
            var first = $"{api}/projects/{Uri.EscapeDataString(project)}/aggregated/instances?filter={Uri.EscapeDataString(wanted)}";
            var url = new Uri(next.Length > 0 ? $"{first}&pageToken={Uri.EscapeDataString(next)}" : first);
            var answer = await client.GetJsonAsync(url, token, tls: null, cancellation).ConfigureAwait(false);
            foreach (var zone in answer.Field("items").Members().Where(zone => zones?.IsMatch(zone.Name.Split('/')[^1]) != false))
            {
                foreach (var instance in zone.Value.Field("instances").Elements())
                {
                    var address = instance.Field("networkInterfaces").Elements().FirstOrDefault().Text("networkIP");
                    if (address.Length > 0 && HasTag(instance, tag) && instance.Field("labels").Text(label) == labelValue)
                        found.Add(address);
                }
            }

            return answer.Text("nextPageToken");
        });
    }

    private static bool HasTag(JsonElement instance, string tag) =>
        tag.Length == 0 || instance.Field("tags").Field("items").Elements().Any(item => item.AsText() == tag);
}
