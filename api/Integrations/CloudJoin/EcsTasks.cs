using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core.Json;

namespace Praetor.Api.Integrations.CloudJoin;

/// <summary>Tasks of Amazon ECS that have a tag and a network interface of their own (JSON API, version 2014-11-13).</summary>
/// <param name="send">Signs and sends a body with these headers.</param>
internal sealed class EcsTasks(Func<string, (string, string)[], Task<string>> send)
{
    /// <summary>The most tasks that DescribeTasks takes.</summary>
    private const int MaxDescribed = 100;

    /// <summary>The private addresses of the tasks that a line stands for.</summary>
    public async Task<IReadOnlyList<string>> FindAsync(CloudJoinLine line)
    {
        var found = new List<string>();
        List<string> clusters = line.Get("ecs_cluster") is { Length: > 0 } named
            ? [named]
            : await ListAsync("ListClusters", "clusterArns", static _ => { }).ConfigureAwait(false);
        foreach (var cluster in clusters)
        {
            var tasks = await ListAsync("ListTasks", "taskArns", json =>
            {
                json.Member("cluster"u8, cluster);
                json.Member("desiredStatus"u8, "RUNNING");
                json.MemberIfNotEmpty("family"u8, line.Get("ecs_family"));
            }).ConfigureAwait(false);
            foreach (var some in tasks.Chunk(MaxDescribed))
            {
                var answer = await CallAsync("DescribeTasks", json =>
                {
                    json.Member("cluster"u8, cluster);
                    json.Name("include"u8);
                    json.StringList(["TAGS"]);
                    json.Name("tasks"u8);
                    json.StringList(some);
                }).ConfigureAwait(false);
                foreach (var task in answer.Field("tasks").Elements())
                {
                    if (task.Text("desiredStatus") == "RUNNING" && HasTag(task, line) && AddressOf(task) is { } address)
                        found.Add(address);
                }
            }
        }

        return found;
    }

    private static bool HasTag(JsonElement task, CloudJoinLine line) =>
        task.Field("tags").Elements().Any(tag => tag.Text("key") == line.Get("tag_key") && tag.Text("value") == line.Get("tag_value"));

    private static string? AddressOf(JsonElement task)
    {
        foreach (var attachment in task.Field("attachments").Elements())
        {
            foreach (var detail in attachment.Field("details").Elements())
            {
                if (detail.Text("name") == "privateIPv4Address" && detail.Text("value") is { Length: > 0 } address)
                    return address;
            }
        }

        return null;
    }

    private Task<List<string>> ListAsync(string action, string list, Action<GoJsonWriter> writeMembers) =>
        CloudProviders.ReadPagesAsync<string>(async (next, all) =>
        {
            var answer = await CallAsync(action, json =>
            {
                writeMembers(json);
                json.MemberIfNotEmpty("nextToken"u8, next);
            }).ConfigureAwait(false);
            foreach (var arn in answer.Field(list).Elements())
                all.Add(arn.AsText());
            return answer.Text("nextToken");
        });

    private async Task<JsonElement> CallAsync(string action, Action<GoJsonWriter> writeMembers)
    {
        var body = CompactJson.ObjectOf(writeMembers);
        (string, string)[] headers =
            [("content-type", "application/x-amz-json-1.1"), ("x-amz-target", $"AmazonEC2ContainerServiceV20141113.{action}")];
        return JsonElement.Parse(await send(body, headers).ConfigureAwait(false));
    }
}
