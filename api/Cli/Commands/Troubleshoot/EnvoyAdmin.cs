using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Background;

namespace Praetor.Api.Cli.Commands.Troubleshoot;

/// <summary>Asks the admin interface of an Envoy. Its answers are the messages of envoy.admin.v3 as JSON.</summary>
internal sealed class EnvoyAdmin(ConsulClient client, CliIo io)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    /// <summary>The rules of intentions nest deeply.</summary>
    private static readonly JsonDocumentOptions s_deep = new() { MaxDepth = 512 };

    /// <summary>Returns the configuration in use.</summary>
    /// <exception cref="IOException">No Envoy has answered.</exception>
    public async Task<ConfigDump> ConfigAsync(CancellationToken cancellation) =>
        (await GetAsync("/config_dump", cancellation).ConfigureAwait(false)).Field("configs") is { ValueKind: JsonValueKind.Array } parts
            ? new ConfigDump(parts)
            : throw new IOException("the answer to /config_dump is not that of an Envoy");

    /// <summary>Returns the sum of all counters whose name ends so.</summary>
    /// <exception cref="IOException">No Envoy has answered.</exception>
    public async Task<long> CountAsync(string counter, CancellationToken cancellation)
    {
        JsonElement answer = await GetAsync($"/stats?format=json&filter={counter}&type=Counters", cancellation).ConfigureAwait(false);
        long sum = 0;
        foreach (JsonElement stat in answer.Field("stats").Elements())
            sum += stat.Text("name").EndsWith($".{counter}", StringComparison.Ordinal) ? stat.Number("value") : 0;
        return sum;
    }

    /// <summary>Returns any answer.</summary>
    /// <exception cref="IOException">No Envoy has answered.</exception>
    public async Task<JsonElement> GetAsync(string target, CancellationToken cancellation)
    {
        using var limit = io.Time.Deadline(s_patience);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        try
        {
            ApiAnswer answer = await client.GetAsync(new ApiQuery(target), either.Token).ConfigureAwait(false);
            if (answer.IsNotFound && answer.Body.AsSpan().IndexOf("Praetor"u8) >= 0)
            {
                throw new IOException("this is the built-in proxy in Envoy's place, and it has no configuration to dump; "
                    + $"\"{io.ProgramName} connect explain SOURCE DESTINATION\" shows how its calls fare");
            }

            if (answer.Status != 200)
                throw new IOException(answer.TransportError ?? $"{target} has the status {answer.Status}; is this Envoy's admin address?");
            using JsonDocument json = JsonDocument.Parse(answer.Body, s_deep);
            return json.RootElement.Clone();
        }
        catch (JsonException)
        {
            throw new IOException($"the answer to {target} is not JSON; is this Envoy's admin address?");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"no answer to {target} within {s_patience.TotalSeconds} s");
        }
    }
}
