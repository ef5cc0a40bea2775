using System.Globalization;
using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Doctor;
using Praetor.Core.Json;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Lets one change run at a time, and go on after an interruption. Changes are numbered: the folder has the number of its last one,
/// and the cluster's <see cref="ChangeEntry"/> that of the cluster's last one. So a second operator and an outdated copy are both refused.
/// </summary>
internal sealed class Journal(WorkFolder folder, ClusterApi api)
{
    /// <summary>The command that has begun here and not ended; empty for none.</summary>
    public string Command => folder.Read(Path.Join(Unfinished, "command"));

    /// <summary>Null for a new folder of -out, which cannot be outdated.</summary>
    private long? Last => long.TryParse(folder.Read(Serial), CultureInfo.InvariantCulture, out long number) ? number
        : folder is OutFolder ? null : 0;

    /// <summary>Returns the cluster's entry, and the index for a change of it.</summary>
    public static async Task<(long Index, ChangeEntry Entry)> ReadAsync(ClusterApi api)
    {
        ApiAnswer stored = await api.SendAsync(HttpMethod.Get, $"/v1/kv/{ChangeEntry.Key}");
        if (stored.IsNotFound)
            return (0, ChangeEntry.Of([], 0));
        using JsonDocument json = JsonDocument.Parse(ClusterApi.Checked(stored).Body);
        JsonElement entry = json.RootElement[0];
        return (entry.Number("ModifyIndex"),
            ChangeEntry.Of(GoBase64.DecodeText(entry.Text("Value")), (ulong)entry.Number("Flags")));
    }

    /// <summary>Abandons the cluster's entry, if it is still at that index. Unlike one that has ended, it keeps its time.</summary>
    public static Task<bool> ReleaseAsync(ClusterApi api, long index, ChangeEntry entry) =>
        PutAsync(api, $"?cas={index}&flags={entry.BegunSeconds}", $"{entry.Number}");

    /// <summary>True once <see cref="CheckAsync"/> has refused the folder.</summary>
    public bool IsRefused { get; private set; }

    /// <summary>Forgets this folder's change if it was abandoned, and is the cluster's last. Only this folder knows its secrets.</summary>
    public async Task ForgetAbandonedAsync()
    {
        if (Command.Length == 0 || (await ReadAsync(api)).Entry is not { Command: "" } entry
            || $"{entry.Number} {entry.BegunSeconds}" != $"{Find("number")} {Find("begun")}")
            return;
        Write(folder.PathOf(Serial), $"{entry.Number}\n");
        Clear();
    }

    /// <summary>Returns a value that stays the same until the change has ended, such as a new secret.</summary>
    public string Kept(string name, Func<string> make)
    {
        string path = folder.PathOf(Unfinished, $"{name}.kept");
        if (!File.Exists(path))
            Write(path, make());
        return File.ReadAllText(path);
    }

    /// <summary>Returns such a value if it was made; otherwise empty.</summary>
    public string Find(string name) => folder.Read(Path.Join(Unfinished, $"{name}.kept"));

    /// <summary>The number of the change that runs from this folder, or else of its last one.</summary>
    public long Current => (Last ?? 0) + (Command.Length > 0 ? 1 : 0);

    /// <summary>The number of the next change to end. A snapshot from before that may lack what exists now.</summary>
    public long Next => (Last ?? 0) + 1;

    /// <summary>Returns the number of the last change that the cluster has whole.</summary>
    public async Task<long> LastWholeAsync()
    {
        ChangeEntry entry = (await ReadAsync(api)).Entry;
        return entry.Number - (entry.Command.Length > 0 ? 1 : 0);
    }

    /// <summary>True if the cluster lacks this folder's last change.</summary>
    public async Task<bool> IsRestoredAsync() => await LastWholeAsync() < Last;

    /// <summary>Tells the cluster that it has this folder's last change again.</summary>
    public async Task PutNumberBackAsync() => await PutAsync(api, $"?cas={(await ReadAsync(api)).Index}", $"{Last}");

    public bool Owns(ChangeEntry entry) => entry.Owner.Length > 0 && entry.Owner == Find("owner");

    /// <summary>Refuses a folder that does not know the last change of the cluster. Returns as <see cref="ReadAsync"/>.</summary>
    public async Task<(long Index, ChangeEntry Entry)> CheckAsync(string program)
    {
        (long index, ChangeEntry entry) = await ReadAsync(api);
        // A lower number is that of a restored snapshot.
        if (Owns(entry) || (Last is { } last ? entry.Number <= last : entry.Command.Length == 0))
            return (index, entry);
        IsRefused = true;
        throw new IOException(entry.Command.Length > 0
            ? $"\"{CliOutput.Plain(entry.Command)}\" has begun in another copy of this directory. Finish it there, and use that copy from "
                + $"now on. If it is lost, run: {program} rotate abandon"
            : folder is OutFolder ? "Another folder has changed the cluster, so this one is outdated. Give -out that one, or a new one."
            : "Another copy of this directory has changed the cluster, so this one is outdated. Use that copy. "
                + $"If it is lost, run: {program} init -adopt");
    }

    public async Task BeginAsync(string command, string program, DateTimeOffset now)
    {
        (long index, ChangeEntry entry) = await CheckAsync(program);
        // From here on, a new folder can be outdated.
        if (Last is null)
            Write(folder.PathOf(Serial), $"{entry.Number}\n");
        string number = Kept("number", () => $"{Last + 1}"), begun = Kept("begun", () => $"{now.ToUnixTimeSeconds()}");
        if (!await PutAsync(api, $"?cas={index}&flags={begun}", $"{number} {Kept("owner", NewCluster.NewSecret)} {command}"))
        {
            if (Command.Length == 0)
                Clear();
            throw new IOException("Another operator has just begun a change. Wait for its end, and use their copy of this directory.");
        }

        Write(folder.PathOf(Unfinished, "command"), command);
    }

    /// <summary>Stops a command whose change was abandoned meanwhile. Returns the index of the cluster's entry.</summary>
    public async Task<long> NeedOwnAsync() => await ReadAsync(api) is var (index, entry) && Owns(entry) ? index
        : throw new IOException("This change has been abandoned, or a snapshot was restored.");

    public async Task EndAsync()
    {
        long index = await NeedOwnAsync();
        Write(folder.PathOf(Serial), Find("number") + "\n");
        await PutAsync(api, $"?cas={index}", Find("number"));
        Clear();
    }

    /// <summary>Renames first, so that no later change finds a part of the values.</summary>
    public void Clear()
    {
        string ended = folder.PathOf($"{Unfinished}.old");
        ClusterDirectory.Delete(ended);
        if (Directory.Exists(folder.PathOf(Unfinished)))
            ClusterDirectory.Move(folder.PathOf(Unfinished), ended);
        ClusterDirectory.Delete(ended);
    }

    private static async Task<bool> PutAsync(ClusterApi api, string query, string value) =>
        ClusterApi.Checked(await api.SendAsync(HttpMethod.Put, $"/v1/kv/{ChangeEntry.Key}{query}", Encoding.UTF8.GetBytes(value))).IsTrue;
}
