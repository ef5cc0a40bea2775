using System.Globalization;
using System.Text;
using Praetor.Api.Client;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Lets one change run at a time, and go on after an interruption. Changes are numbered: the directory has the number of its last one,
/// and a key of the cluster has that of the cluster's last one, followed by its owner and command while it runs. So a second operator
/// and an outdated copy of the directory are both refused.
/// </summary>
internal sealed class Journal(ClusterDirectory directory, ClusterApi api)
{
    private const string Key = "praetor/init";

    /// <summary>The command that has begun and not ended; empty for none.</summary>
    public string Command => directory.Read(Path.Join(Unfinished, "command"));

    private long Last => NumberIn(directory.Read(Serial));

    private string Number => Kept("number", () => $"{Last + 1}");

    /// <summary>Returns a value that stays the same until the change has ended, such as a new secret.</summary>
    public string Kept(string name, Func<string> make)
    {
        string path = directory.PathOf(Unfinished, $"{name}.kept");
        if (!File.Exists(path))
            Write(path, make());
        return File.ReadAllText(path);
    }

    public async Task BeginAsync(string command)
    {
        ApiAnswer stored = await api.SendAsync(HttpMethod.Get, $"/v1/kv/{Key}?raw");
        string[] words = (stored.IsNotFound ? "0" : Encoding.UTF8.GetString(ClusterApi.Checked(stored).Body)).Split(' ', 3);
        // A lower number is that of a restored snapshot.
        if (NumberIn(words[0]) > Last && (words.Length < 3 || words[1] != directory.Read(Path.Join(Unfinished, "owner.kept"))))
        {
            throw new IOException((words is [_, _, var running]
                ? $"\"{running}\" has begun in another copy of this directory. Finish it there, and use that copy from now on."
                : "Another copy of this directory has changed the cluster, so this one is outdated. Use that copy.")
                + $" Only if it is lost, delete the key {Key}.");
        }

        if (!await PutAsync($"?cas={(stored.IsNotFound ? 0 : stored.Index)}", $"{Number} {Kept("owner", NewCluster.NewSecret)} {command}"))
        {
            if (Command.Length == 0)
                Clear();
            throw new IOException("Another operator has just begun a change. Wait for its end, and use their copy of this directory.");
        }

        Write(directory.PathOf(Unfinished, "command"), command);
    }

    public async Task EndAsync()
    {
        Write(directory.PathOf(Serial), Number + "\n");
        await PutAsync("", Number);
        Clear();
    }

    private static long NumberIn(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number : 0;

    /// <summary>Renames first, so that no later change finds a part of the values.</summary>
    private void Clear()
    {
        string ended = directory.PathOf($"{Unfinished}.old");
        ClusterDirectory.Delete(ended);
        ClusterDirectory.Move(directory.PathOf(Unfinished), ended);
        ClusterDirectory.Delete(ended);
    }

    private async Task<bool> PutAsync(string query, string value) =>
        ClusterApi.Checked(await api.SendAsync(HttpMethod.Put, $"/v1/kv/{Key}{query}", Encoding.UTF8.GetBytes(value))).IsTrue;
}
