using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Background;
using Praetor.Core.Json;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Http.Forwarding;

/// <summary>
/// Reads with <c>dc=*</c>: all datacenters are asked at the same time, and their rows are one answer, the local ones first. A header names those that did not answer. Consul has no such
/// reads. Thread-safe.
/// </summary>
/// <param name="datacenters">All datacenters, the local one first.</param>
/// <param name="ask">Sends a part of a request to a datacenter.</param>
/// <param name="time">Clock.</param>
#pragma warning disable CA1001 // SemaphoreSlim holds no handle unless AvailableWaitHandle is used.
internal sealed class AllDatacenters(Func<IReadOnlyList<string>> datacenters, Func<ApiRequest, string, string, CancellationToken, ValueTask<DatacenterAnswer>> ask, TimeProvider time)
#pragma warning restore CA1001
{
    /// <summary>The value of <c>dc</c> for all datacenters.</summary>
    public const string Name = "*";

    /// <summary>A datacenter with more does not count as answered: one of them must not take the memory of this server.</summary>
    private const int MaxBytes = 8 * 1024 * 1024;

    /// <summary>One that is silent must not delay the others for longer.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    /// <summary>A datacenter is silent if a call fails after this time.</summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _turns = new(4);

    /// <summary>The other datacenters that were silent at their last call. True while a read waits for one again.</summary>
    private readonly ConcurrentDictionary<string, bool> _silent = new();

    /// <summary>Answers a read.</summary>
    public async ValueTask AnswerAsync(ApiRequest request)
    {
        if (request.Token is { Length: > 0 } token)
            request.RequestHeaders.Set(HeaderNames.Token, token);
        // Indexes of datacenters have nothing in common, so there is nothing to wait for.
        foreach (string parameter in (string[])["dc", "datacenter", "token", "index"])
            request.RemoveParameter(parameter);
        await _turns.WaitAsync(request.Aborted).ConfigureAwait(false);
        try
        {
            await AnswerInTurnAsync(request).ConfigureAwait(false);
        }
        finally
        {
            _turns.Release();
        }
    }

    /// <summary>Asks all other datacenters, and returns what <paramref name="select"/> takes from each answer, by datacenter.</summary>
    public async Task<SortedList<string, string>> GatherAsync(ApiRequest request, string target, Func<string, JsonElement, string?> select)
    {
        string[] names = [.. datacenters().Skip(1)];
        Part[] parts = await Task.WhenAll(names.Select(name => AskAsync(request, name, target))).ConfigureAwait(false);
        var found = new SortedList<string, string>(StringComparer.Ordinal);
        for (int i = 0; i < names.Length; i++)
        {
            using JsonDocument? answer = parts[i].Rows;
            if (answer is not null && select(names[i], answer.RootElement) is { } selected)
                found[names[i]] = selected;
        }

        if (found.Count < names.Length)
            request.SetHeader(HeaderNames.MissingDatacenters, string.Join(", ", names.Except(found.Keys)));
        return found;
    }

    private async Task AnswerInTurnAsync(ApiRequest request)
    {
        string[] names = [.. datacenters()];
        Part[] parts = await Task.WhenAll(names.Select((name, i) =>
            i == 0 ? AskAsync(request, name, request.RawTarget) : AskOtherAsync(request, name))).ConfigureAwait(false);
        try
        {
            if (parts[0].Rows is not { } own)
            {
                await request.RespondErrorAsync(parts[0].Status, parts[0].Error).ConfigureAwait(false);
                return;
            }

            JsonValueKind kind = own.RootElement.ValueKind;
            string[] missing = [.. names.Where((_, i) => parts[i].Rows?.RootElement.ValueKind != kind)];
            if (missing.Length > 0)
                request.SetHeader(HeaderNames.MissingDatacenters, string.Join(", ", missing));
            await request.RespondJsonAsync(json => Write(json, [.. parts.Select(static part => part.Rows).OfType<JsonDocument>().Select(static rows => rows.RootElement).Where(rows => rows.ValueKind == kind)])).ConfigureAwait(false);
        }
        finally
        {
            foreach (Part part in parts)
                part.Rows?.Dispose();
        }
    }

    /// <summary>Only one read at a time waits for a silent datacenter, or those waits would hold all turns.</summary>
    private async Task<Part> AskOtherAsync(ApiRequest request, string datacenter)
    {
        bool isProbe = _silent.TryUpdate(datacenter, true, comparisonValue: false);
        if (!isProbe && _silent.ContainsKey(datacenter))
            return new Part(null, 500, "no answer");
        try
        {
            Part part = await AskAsync(request, datacenter, request.RawTarget).ConfigureAwait(false);
            if (part.IsLate)
                _silent.TryAdd(datacenter, false);
            else
                _silent.TryRemove(datacenter, out _);
            return part;
        }
        finally
        {
            if (isProbe)
                _silent.TryUpdate(datacenter, false, comparisonValue: true);
        }
    }

    /// <summary>Whatever another datacenter does wrong is its own fault alone.</summary>
    private async Task<Part> AskAsync(ApiRequest request, string datacenter, string target)
    {
        long begun = time.GetTimestamp();
        using var timer = time.Deadline(s_patience);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, request.Aborted);
        try
        {
            DatacenterAnswer answer = await ask(request, datacenter, target, either.Token).AsTask().WaitAsync(either.Token).ConfigureAwait(false);
            return answer.Status != 200 || answer.Body.Length > MaxBytes ? new Part(null, answer.Status == 200 ? 500 : answer.Status, answer.Status == 200 ? "the answer is too long" : answer.Text)
                : new Part(JsonDocument.Parse(answer.Body), 200, "");
        }
        catch (Exception lost) when (lost is IOException or InvalidDataException or JsonException or OverloadedException || (lost is OperationCanceledException && !request.Aborted.IsCancellationRequested))
        {
            return new Part(null, 500, lost.Message, IsLate: time.GetElapsedTime(begun) >= s_silence);
        }
    }

    /// <summary>Lists follow each other. Objects are names with a list of tags (catalog/services), which are united.</summary>
    private static void Write(GoJsonWriter json, JsonElement[] answers)
    {
        if (answers[0].ValueKind == JsonValueKind.Array)
        {
            json.BeginArray();
            foreach (JsonElement row in answers.SelectMany(static answer => answer.EnumerateArray()))
                json.Raw(Encoding.UTF8.GetBytes(row.GetRawText()));
            json.EndArray();
            return;
        }

        json.BeginObject();
        foreach (IGrouping<string, JsonProperty> named in answers.SelectMany(static answer => answer.EnumerateObject()).GroupBy(static member => member.Name).OrderBy(static member => member.Key, StringComparer.Ordinal))
        {
            json.Name(named.Key);
            json.StringList([.. named.Where(static member => member.Value.ValueKind == JsonValueKind.Array).SelectMany(static member => member.Value.EnumerateArray())
                .Where(static tag => tag.ValueKind == JsonValueKind.String).Select(static tag => tag.GetString()!).Distinct().Order(StringComparer.Ordinal)]);
        }

        json.EndObject();
    }

    /// <summary>What a datacenter answered; without rows, why.</summary>
    private sealed record Part(JsonDocument? Rows, int Status, string Error, bool IsLate = false);
}
