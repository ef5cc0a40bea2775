using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Praetor.Tests.Executable;

/// <summary>
/// What one agent has shown, the next one shows, too: a key is written without pause, read at one agent and then at another, while leaders are killed. PRAETOR_CHAOS_SECONDS makes it last; the record
/// stands in tests/README.md.
/// </summary>
[Essential]
public sealed class ReadOrderTests
{
    private const int DefaultSeconds = 10;
    private const int Readers = 6;
    private const string Key = "/v1/kv/counter";

    private long _pairs;

    [Fact]
    public async Task A_default_read_is_never_older_than_an_earlier_read_on_another_agent()
    {
        int seconds = int.TryParse(Environment.GetEnvironmentVariable("PRAETOR_CHAOS_SECONDS"), NumberStyles.None, CultureInfo.InvariantCulture, out int wanted) ? wanted : DefaultSeconds;
        await using ClusterOfProcesses cluster = await ClusterOfProcesses.StartAsync();
        using var ending = new CancellationTokenSource();
        Task writing = WriteAsync(cluster, ending.Token);
        Task<string?>[] reading = [.. Enumerable.Range(0, Readers).Select(reader => ReadAsync(cluster, new Random(reader), isWatching: reader == 0, ending.Token))];
        int kills = 0;
        for (long start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < TimeSpan.FromSeconds(seconds) && !reading.Any(static reader => reader.IsCompleted); kills++)
        {
            await Task.Delay(3000, CancellationToken.None);
            int leader = await cluster.LeaderAsync();
            cluster.Agents[leader].Kill();
            await Task.Delay(1000, CancellationToken.None);
            cluster.Start(leader);
            await cluster.WaitUntilWholeAsync();
        }

        await cluster.Agents[0].WaitAsync(
            () => Task.FromResult(Interlocked.Read(ref _pairs) > 100 || reading.Any(static reader => reader.IsCompleted)), "100 pairs");
        await ending.CancelAsync();
        await writing;
        TestContext.Current.TestOutputHelper?.WriteLine($"{_pairs} pairs of reads, {kills} leaders killed");
        Assert.Equal("", string.Join('\n', (await Task.WhenAll(reading)).OfType<string>()));
    }

    private static async Task WriteAsync(ClusterOfProcesses cluster, CancellationToken ending)
    {
        for (long value = 1; !ending.IsCancellationRequested; value++)
        {
            AgentProcess agent = cluster.Agents[value / 100 % 3];
            await AskAsync(agent, http => http.PutAsync(Key, new StringContent(value.ToString(CultureInfo.InvariantCulture)), ending));
        }
    }

    /// <summary>Reads at one agent and then at another until that goes wrong, and says how; null if it never does.</summary>
    private async Task<string?> ReadAsync(ClusterOfProcesses cluster, Random random, bool isWatching, CancellationToken ending)
    {
        (long shown, string by) = (0, "");
        while (!ending.IsCancellationRequested)
        {
            AgentProcess agent = cluster.Agents[random.Next(cluster.Agents.Length)];
            string wait = isWatching && shown > 0 ? $"?index={shown}&wait=1s" : "";
            if (await AskAsync(agent, http => http.GetAsync(Key + wait, ending)) is not { } index)
                continue;
            if (index < shown)
                return $"{by} has shown index {shown}, {agent.Address} then answers with {index}";
            (shown, by) = (index, agent.Address);
            Interlocked.Increment(ref _pairs);
        }

        return null;
    }

    /// <summary>The index of an answer; null for an error: an agent may be down, or without a leader. A key that is not there has the index 0: it is never deleted.</summary>
    private static async Task<long?> AskAsync(AgentProcess agent, Func<HttpClient, Task<HttpResponseMessage>> ask)
    {
        try
        {
            using HttpResponseMessage answer = await ask(agent.Http);
            if (answer.StatusCode == HttpStatusCode.NotFound)
                return 0;
            return answer.IsSuccessStatusCode && answer.Headers.TryGetValues("X-Consul-Index", out IEnumerable<string>? index) ? long.Parse(index.Single(), CultureInfo.InvariantCulture) : null;
        }
        catch (Exception gone) when (gone is HttpRequestException or SocketException or IOException or OperationCanceledException)
        {
            return null;
        }
    }
}
