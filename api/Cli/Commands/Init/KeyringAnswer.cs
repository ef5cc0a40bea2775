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

/// <summary>The response of <c>/v1/internal/keyring</c> (http-core 10.1). Pure.</summary>
/// <param name="Pools">The pools that it lists.</param>
/// <param name="Failures">The members that have failed.</param>
/// <param name="Error">Why the request has failed as a whole; null if it has not.</param>
internal sealed record KeyringAnswer(List<ListedKeyring> Pools, List<KeyringFailure> Failures, string? Error = null)
{
    public static KeyringAnswer Of(ApiAnswer answer)
    {
        if (answer.Error is { } error)
            return new([], [], error);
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
}
