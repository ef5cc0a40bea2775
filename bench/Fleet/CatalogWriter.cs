using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;

namespace Praetor.Bench.Fleet;

/// <summary>An acknowledged write, with the timestamps of its start and of its answer.</summary>
internal readonly record struct Change(int Service, long Index, long StartedAt, long AnsweredAt);

/// <summary>Fills a server's catalog and changes it. Instance i belongs to service i modulo the number of services.</summary>
internal sealed class CatalogWriter(AgentProcess server, FleetOptions options)
{
    /// <summary>The service that all agents follow.</summary>
    public const int Common = 0;

    private const int InstancesOfNode = 17;
    private const int InstancesOfTransaction = 3 * InstancesOfNode;
    private const int Writers = 64;

    private long _changes;

    public static string NameOf(int service) => $"service-{service}";

    public Task FillAsync(int instances)
    {
        IEnumerable<int[]> batches = Enumerable.Range(0, instances).Chunk(InstancesOfTransaction);
        return Task.Run(() => Parallel.ForEach(batches, batch => Commit(batch.SelectMany(Registration))));
    }

    /// <summary>Changes the check of one instance. Blocks until the answer.</summary>
    public Change Write(int instance, long startedAt)
    {
        long number = Interlocked.Increment(ref _changes);
        string answer = Commit([Check(instance, number % 2 == 0 ? "passing" : "critical", $"change {number}")]);
        long answeredAt = Stopwatch.GetTimestamp();
        long index = (long)JsonNode.Parse(answer)!["Results"]![0]!["Check"]!["ModifyIndex"]!;
        return new Change(instance % options.Services, index, startedAt, answeredAt);
    }

    /// <summary>Changes random instances on a fixed schedule. Writers have their own threads and wait for no light agent.</summary>
    public async Task<Change[]> WriteAtRateAsync(int seconds)
    {
        var changes = new Change[options.Rate * seconds];
        long start = Stopwatch.GetTimestamp() + (Stopwatch.Frequency / 10);
        int taken = -1;
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(_ =>
            Task.Factory.StartNew(WriteDue, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        return changes;

        void WriteDue()
        {
            for (int i = Interlocked.Increment(ref taken); i < changes.Length; i = Interlocked.Increment(ref taken))
            {
                // A write that finds all writers busy counts from the time when it was due.
                long startedAt = start + (i * Stopwatch.Frequency / options.Rate);
                TimeSpan early = -Stopwatch.GetElapsedTime(startedAt);
                if (early > TimeSpan.Zero)
                {
                    Thread.Sleep(early);
                    startedAt = Stopwatch.GetTimestamp();
                }

                changes[i] = Write(Random.Shared.Next(options.Instances), startedAt);
            }
        }
    }

    private static string NodeOf(int instance) => $"host-{instance / InstancesOfNode}";

    private static string Check(int instance, string status, string output) => $$"""
        {"Check": {"Verb": "set", "Check": {"Node": "{{NodeOf(instance)}}", "CheckID": "service:i{{instance}}", "Name": "alive",
          "ServiceID": "i{{instance}}", "Status": "{{status}}", "Output": "{{output}}" } } }
        """;

    private IEnumerable<string> Registration(int instance)
    {
        (int node, int place) = Math.DivRem(instance, InstancesOfNode);
        if (place == 0)
        {
            string address = $"127.{1 + (node >> 16)}.{(node >> 8) & 255}.{node & 255}";
            yield return $$"""{"Node": {"Verb": "set", "Node": {"Node": "{{NodeOf(instance)}}", "Address": "{{address}}" } } }""";
        }

        yield return $$"""
            {"Service": {"Verb": "set", "Node": "{{NodeOf(instance)}}", "Service": {"ID": "i{{instance}}", "Port": {{20000 + place}},
              "Service": "{{NameOf(instance % options.Services)}}", "Tags": ["v1", "primary"], "Meta": {"build": "{{instance:x8}}" } } } }
            """;
        yield return Check(instance, "passing", "");
    }

    private string Commit(IEnumerable<string> operations)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "txn");
        request.Content = new StringContent($"[{string.Join(',', operations)}]");
        using HttpResponseMessage answer = server.Http.Send(request);
        using var body = new StreamReader(answer.Content.ReadAsStream(), Encoding.UTF8);
        string text = body.ReadToEnd();
        return answer.IsSuccessStatusCode ? text : throw new IOException($"a transaction failed with {answer.StatusCode}: {text}");
    }
}
