using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Json;

namespace Praetor.Api.Watches;

/// <summary>What a watch has seen.</summary>
/// <param name="Index">Where the state is.</param>
/// <param name="Json">One line of compact JSON without its end; <c>null</c> for what is not there.</param>
public sealed record WatchResult(long Index, string Json);

/// <summary>Watches one thing through an agent's HTTP API (cli 11). One <see cref="RunAsync"/> at a time.</summary>
/// <param name="parameters">What to look at.</param>
/// <param name="ask">Asks the agent.</param>
/// <param name="time">Clock of the pauses after errors.</param>
public sealed class WatchPlan(WatchParameters parameters, Func<ApiQuery, CancellationToken, Task<ApiAnswer>> ask, TimeProvider time)
{
    /// <summary>Pause after the first failure in a row.</summary>
    public static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(5);

    private static readonly Backoff s_backoff = new(FirstPause, TimeSpan.FromMinutes(3)) { Power = 2 };

    /// <summary>A new right wakes no query, so one that lacks a right waits only this long.</summary>
    private const string WaitWhileHidden = "10s";

    private long _index;
    private string? _told;

    /// <summary>What to look at.</summary>
    public WatchParameters Parameters { get; } = parameters;

    /// <summary>Id of the last event that was told; null if there was none.</summary>
    public string? LastEvent { get; set; }

    /// <summary>Returns a task that completes at a new server, leader or token. That ends the pause after a failure. Optional.</summary>
    public Func<Task>? NextAccessChange { get; init; }

    /// <summary>Hears of each answer, and returns true if it is empty for lack of rights. Optional.</summary>
    public Func<ApiAnswer, CancellationToken, Task<bool>>? IsHidden { get; init; }

    /// <summary>
    /// Tells <paramref name="handle"/> of what is there and of every change; the next question is asked when it has ended. Goes on until it
    /// returns false or is cancelled. A further run looks anew, but repeats nothing that was told.
    /// </summary>
    /// <param name="handle">Gets results.</param>
    /// <param name="failed">Hears of questions without an answer, with the pause that follows.</param>
    /// <param name="cancellation">Ends it.</param>
    public async Task RunAsync(Func<WatchResult, CancellationToken, Task<bool>> handle, Action<string, TimeSpan> failed, CancellationToken cancellation)
    {
        if (Parameters.Type != "event")
            _index = 0;
        var failures = 0;
        var hasFailed = false;
        var isHidden = false;
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            var query = Parameters.NewQuery();
            // After a failure, other servers with lower indexes may answer. The index of events is a hash, and can be negative.
            if (_index != 0 && !hasFailed)
                query.With("index", ((ulong)_index).ToString(System.Globalization.CultureInfo.InvariantCulture));
            if (isHidden)
                query.With("wait", WaitWhileHidden);
            Task change = NextAccessChange?.Invoke() ?? new TaskCompletionSource().Task;
            var answer = await ask(query, cancellation).ConfigureAwait(false);
            if (Read(answer, out var json) is { } error)
            {
                var pause = s_backoff.After(++failures);
                failed(error, pause);
                hasFailed = true;
                await change.WithinAsync(pause, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellation.ThrowIfCancellationRequested();
                // A new server may not answer at once, so the pauses start short again.
                if (change.IsCompleted)
                    failures = 0;
                continue;
            }

            failures = 0;
            hasFailed = false;
            // New rights change the result, but not its index. Events that were told must not be told again.
            var mayDiffer = isHidden && Parameters.Type != "event";
            isHidden = IsHidden is not null && await IsHidden(answer, cancellation).ConfigureAwait(false);
            var before = _index;
            _index = answer.Index;
            if (before != 0 && _index == before && !mayDiffer)
                continue;
            // What went back was restored: it is looked at anew.
            if (Parameters.Type != "event" && before != 0 && _index < before)
                _index = 0;
            if (json == _told)
                continue;
            _told = json;
            if (!await handle(new WatchResult(answer.Index, json), cancellation).ConfigureAwait(false))
                return;
        }
    }

    private string? Read(ApiAnswer answer, out string json)
    {
        json = "null";
        var mayBeMissing = Parameters.Type is "key" or "keyprefix";
        if (answer.IsNotFound && mayBeMissing)
            return null;
        using var document = answer.ReadJson(out var error);
        if (document is null)
            return error;
        json = Parameters.Type switch
        {
            "key" => document.RootElement.Elements().ToList() is [var entry, ..]
                ? CompactJson.ObjectOf(writer => WriteEntry(writer, entry))
                : "null",
            "keyprefix" => CompactJson.Of(writer => writer.ObjectList(document.RootElement.Elements(), each => WriteEntry(writer, each))),
            "event" => CompactJson.Of(writer => writer.ObjectList(NewEvents(document.RootElement), each => WriteEvent(writer, each))),
            _ => new GoJsonReader(answer.Body).ReadRawCompact(),
        };
        return null;
    }

    /// <summary>In the order in which client libraries have the members.</summary>
    private static void WriteEntry(GoJsonWriter json, JsonElement entry)
    {
        json.Member("Key"u8, entry.Text("Key"));
        foreach (var name in new[] { "CreateIndex", "ModifyIndex", "LockIndex", "Flags" })
        {
            json.Name(name);
            json.Raw(Encoding.ASCII.GetBytes(entry.Text(name)));
        }

        WriteOptional(json, "Value"u8, entry.Field("Value"));
        json.Member("Session"u8, entry.Text("Session"));
    }

    private static void WriteEvent(GoJsonWriter json, JsonElement happened)
    {
        json.Member("ID"u8, happened.Text("ID"));
        json.Member("Name"u8, happened.Text("Name"));
        WriteOptional(json, "Payload"u8, happened.Field("Payload"));
        json.Member("NodeFilter"u8, happened.Text("NodeFilter"));
        json.Member("ServiceFilter"u8, happened.Text("ServiceFilter"));
        json.Member("TagFilter"u8, happened.Text("TagFilter"));
        json.Member("Version"u8, happened.Number("Version"));
        json.Member("LTime"u8, happened.Number("LTime"));
    }

    private static void WriteOptional(GoJsonWriter json, ReadOnlySpan<byte> name, JsonElement text)
    {
        json.Name(name);
        json.NullableString(text.ValueKind == JsonValueKind.String ? text.GetString() : null);
    }

    /// <summary>Those behind the last one that was told.</summary>
    private List<JsonElement> NewEvents(JsonElement events)
    {
        List<JsonElement> all = [.. events.Elements()];
        var known = all.FindIndex(each => each.Text("ID") == LastEvent);
        if (all.Count > 0)
            LastEvent = all[^1].Text("ID");
        return known < 0 ? all : all[(known + 1)..];
    }
}
