using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>acl explain: which rule allows or denies something (ui 4.11). Consul does not have it.</summary>
internal sealed class ExplainCommand : AclCommand
{
    private readonly StringFlag _token;
    private readonly StringFlag _rules;
    private readonly StringFlag _policy;

    /// <summary>Declares the flags.</summary>
    public ExplainCommand()
    {
        _token = Declare(new StringFlag("token-id", "Accessor id of the token to check, or a unique prefix of it. The default is the "
            + "token of the request."));
        _rules = Declare(new StringFlag("rules", "Rules that are not saved yet: what would they change? @file reads them from a file, - from standard input."));
        _policy = Declare(new StringFlag("policy-id", "Id of the policy that would get these rules, or a unique prefix of it. The default "
            + "is a new policy of the token."));
    }

    /// <inheritdoc/>
    public override string Usage => "acl explain [options] RESOURCE:ACCESS [NAME]";

    /// <inheritdoc/>
    public override string Description => """
        Tells whether a token may do something, and which rule decides it.
        The exit code is 0 if it may and 2 if it may not.

            $ consul acl explain -token-id 7d31e9a2 key:write app/color

        Before a policy is saved, tells what it would change for the token:

            $ consul acl explain -token-id 7d31e9a2 -policy-id b58f02c4 -rules @new.hcl key:write app/color
        """;

    /// <inheritdoc/>
    protected override bool ReadsArguments => true;

    /// <inheritdoc/>
    protected override async Task<int> RunAsync(AclCall call)
    {
        // Errors tell a permission as one text, which people paste: 'key:write app/color'.
        string[] words = string.Join(' ', call.Arguments).Split(' ', 2);
        if (words[0].Split(':') is not [var resource, var access])
            throw new CliFailure("Must specify a permission such as key:write", hasHelp: true);
        string token = _token.Get(call.Flags) is { Length: > 0 } given ? await ObjectFlags.ResolveAsync(call, AclKind.Token, given).ConfigureAwait(false) : "";
        string policy = _policy.Get(call.Flags) is { Length: > 0 } changed ? await ObjectFlags.ResolveAsync(call, AclKind.Policy, changed).ConfigureAwait(false) : "";
        string? rules = _rules.IsSet(call.Flags) ? call.ReadText(_rules.Get(call.Flags), "Error loading rules") : null;
        call.WarnOfRules(rules ?? "");
        if (rules is null && policy.Length > 0)
            throw new CliFailure("-policy-id needs -rules");
        byte[] body = CompactJson.ObjectBytesOf(json =>
        {
            json.MemberIfNotEmpty("AccessorID"u8, token);
            json.Member("Resource"u8, resource);
            json.Member("Segment"u8, words is [_, var name] ? name : "");
            json.Member("Access"u8, access);
            if (rules is not null)
            {
                json.Name("Policy"u8);
                json.BeginObject();
                json.MemberIfNotEmpty("ID"u8, policy);
                json.Member("Rules"u8, rules);
                json.EndObject();
            }
        });
        var answer = await call.SendAsync(HttpMethod.Post, "/v1/acl/explain", body, "Error explaining the permission")
            .ConfigureAwait(false);

        var page = new AclPage(withMeta: false);
        page.Line(Decision(answer));
        page.Section("Also looked at:", [.. answer.Field("Others").Elements()], other => page.Line(Rule(other)));
        if (answer.Field("Now") is { ValueKind: JsonValueKind.Object } now)
            page.Line($"Without these rules: {Decision(now)}");
        call.Io.Out.Write(page.ToString());
        return answer.IsSet("Allow") ? ExitCode.Success : ExitCode.Special;
    }

    private static string Decision(JsonElement answer) => (answer.IsSet("Allow") ? "Allowed: " : "Denied: ")
        + (answer.Field("Rule") is { ValueKind: JsonValueKind.Object } rule ? Rule(rule) : $"no rule matches, and the default is {answer.Text("Default")}");

    /// <summary>Such as <c>key_prefix "app/" = read in policy readers, through role developers</c>.</summary>
    private static string Rule(JsonElement rule)
    {
        string label = rule.Text("Label").Length > 0 || rule.Text("Kind").EndsWith("_prefix", StringComparison.Ordinal) ? $" {GoQuote.Quote(rule.Text("Label"))}" : "";
        string via = string.Join(", ", rule.Strings("Via"));
        return $"{rule.Text("Kind")}{label} = {rule.Text("Level")} in {(rule.Field("Policy").Text("Name") is { Length: > 0 } name ? $"policy {name}" : "the new policy")}{(via.Length == 0 ? "" : $", through {via}")}";
    }
}
