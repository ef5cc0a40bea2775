using System.Text;
using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>The keys of a pool, and the one that most of its members send with. Secret.</summary>
internal sealed record ListedKeyring(bool IsWan, string Datacenter, string[] Keys, string? Primary);

/// <summary>A member that has not carried out an operation on its keyring.</summary>
internal sealed record KeyringFailure(bool IsWan, string Datacenter, string Node, string Reason)
{
    /// <summary>The node of a datacenter that could not be asked at all.</summary>
    public const string All = "*";

    /// <summary>NODE.DC, or *.DC.</summary>
    public string Name => $"{Node}.{Datacenter}";
}

/// <summary>What a route of the keyring has answered (http-core 10.1). Pure.</summary>
/// <param name="Pools">The pools that it lists.</param>
/// <param name="Failures">The members that have failed.</param>
/// <param name="Error">Why the request has failed as a whole; null if it has not.</param>
internal sealed record KeyringAnswer(List<ListedKeyring> Pools, List<KeyringFailure> Failures, string? Error = null)
{
    private const string OfWan = "WAN error", OfLan = " (LAN) error";

    public bool HasWan => Pools.Exists(static pool => pool.IsWan);

    public static KeyringAnswer Of(ApiAnswer answer)
    {
        if (answer.Error is { } error)
            return FailuresIn(Encoding.UTF8.GetString(answer.Body)) is [_, ..] failures ? new([], failures) : new([], [], error);
        var read = new KeyringAnswer([], []);
        if (answer.Body.Length == 0)
            return read;
        using JsonDocument json = JsonDocument.Parse(answer.Body);
        foreach (JsonElement each in json.RootElement.Elements())
        {
            string[] keys = [.. each.Field("Keys").Members().Select(static key => key.Name)];
            string? primary = each.Field("PrimaryKeys").Members().OrderByDescending(static key => key.Value.GetInt64())
                .Select(static key => key.Name).FirstOrDefault();
            var pool = new ListedKeyring(each.IsSet("WAN"), each.Text("Datacenter"), keys, primary);
            read.Pools.Add(pool);
            foreach (JsonMember message in each.Field("Messages").Members())
                read.Failures.Add(FailureOf(pool.IsWan ? null : pool.Datacenter, message.Name, $"{message.Value}"));
        }

        return read;
    }

    /// <summary>The datacenter is null for the WAN pool, whose members have it in their names.</summary>
    private static KeyringFailure FailureOf(string? datacenter, string member, string reason)
    {
        int dot = member.LastIndexOf('.');
        return new(datacenter is null, datacenter ?? member[(dot + 1)..], datacenter is null && dot > 0 ? member[..dot] : member, reason);
    }

    /// <summary>Reads the text of Consul's route: a line for each pool that has failed, and after it one for each member.</summary>
    private static List<KeyringFailure> FailuresIn(string text)
    {
        List<KeyringFailure> failures = [];
        string? datacenter = null;
        foreach (string line in text.Split("\n\t* ", StringSplitOptions.TrimEntries).Skip(1))
        {
            if (line.Split(": ", 2) is not [var name, var reason])
                return [];
            if (name != OfWan && !name.EndsWith(OfLan, StringComparison.Ordinal))
            {
                failures.Add(FailureOf(datacenter, name, reason));
                continue;
            }

            datacenter = name == OfWan ? null : name[..^OfLan.Length];
            if (!reason.EndsWith("nodes reported failure", StringComparison.Ordinal))
                failures.Add(FailureOf(datacenter, KeyringFailure.All, reason));
        }

        return failures;
    }
}
