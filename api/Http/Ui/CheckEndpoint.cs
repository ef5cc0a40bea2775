using System.Text;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Hcl;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Http.Ui;

/// <summary>Finds errors in a text without writing it, with the parser that a write would use (ui 2.2).</summary>
internal static class CheckEndpoint
{
    private const int MaxTextBytes = 1024 * 1024;

    /// <summary>Adds the route, and the one that names the fields which the check accepts.</summary>
    public static void Map(RouteTable routes)
    {
        // POST /v1/internal/ui/check: Finds the first error in a text without storing it.
        routes.Map("POST", "/v1/internal/ui/check", AnswerAsync, RouteRules.State.Repeatable());
        // GET /v1/internal/ui/fields: Describes the fields of a kind of config entry.
        routes.Map("GET", "/v1/internal/ui/fields", DescribeAsync, RouteRules.State);
    }

    private static ValueTask DescribeAsync(ApiRequest request) => EntryKinds.Find(request.Query.Get("kind")) is { } kind
        ? request.RespondJsonAsync(kind.Describe)
        : request.RespondErrorAsync(400, "kind must be a kind of config entry");

    private static async ValueTask AnswerAsync(ApiRequest request)
    {
        if (await request.Body.ReadAsync(MaxTextBytes).ConfigureAwait(false) is not { } body)
        {
            await request.RespondErrorAsync(413, $"A text may have {MaxTextBytes} bytes").ConfigureAwait(false);
            return;
        }

        string text = Encoding.UTF8.GetString(body);
        string kind = request.Query.Get("as");
        if (kind is not ("hcl" or "json" or "acl-rules" or "config-entry"))
        {
            await request.RespondErrorAsync(400, "as must be hcl, json, acl-rules or config-entry").ConfigureAwait(false);
            return;
        }

        if (kind == "config-entry" && request.Query.Has("convert"))
        {
            if (EntryOf(request, text, out string refusal, out _) is { } entry)
                await request.RespondJsonAsync(json => json.Raw(entry.Kind.Encode(entry, hasStatus: false))).ConfigureAwait(false);
            else
                await request.RespondErrorAsync(400, refusal).ConfigureAwait(false);
            return;
        }

        (HclPosition Position, string Text)? problem = kind switch
        {
            "hcl" => InHcl(request, text),
            "json" => InJson(body),
            "acl-rules" => InRules(request, text),
            _ => await InEntryAsync(request, text).ConfigureAwait(false),
        };
        await request.RespondJsonAsync(json =>
        {
            json.BeginArray();
            if (problem is { } found)
            {
                json.BeginObject();
                json.Member("line"u8, found.Position.Line);
                json.Member("column"u8, found.Position.Column);
                json.Member("text"u8, found.Text);
                json.EndObject();
            }

            json.EndArray();
        }).ConfigureAwait(false);
    }

    private static (HclPosition, string)? InHcl(ApiRequest request, string text)
    {
        using DecodingMeter meter = request.Claims.MeterDecoding();
        try
        {
            HclParser.Parse(text);
            return null;
        }
        catch (HclException wrong)
        {
            return PlaceOf(wrong.Message, wrong);
        }
    }

    private static (HclPosition, string)? InRules(ApiRequest request, string text)
    {
        using DecodingMeter meter = request.Claims.MeterDecoding();
        return AclRules.Read(text, isStored: false, out _) is { } wrong ? PlaceOf(wrong.Message, wrong.InnerException) : null;
    }

    private static (HclPosition, string)? InJson(byte[] text)
    {
        try
        {
            new GoJsonReader(text).SkipValue();
            return null;
        }
        catch (GoJsonException wrong)
        {
            return (new HclPosition(1, 1), wrong.Message);
        }
    }

    /// <summary>Reads an entry as <c>config write</c> does, in HCL or JSON.</summary>
    private static ConfigEntry? EntryOf(ApiRequest request, string text, out string refusal, out HclException? cause)
    {
        using DecodingMeter meter = request.Claims.MeterDecoding();
        refusal = new ConfigSource("entry", ConfigSource.Hcl, text).Parse(out ConfigValue document, out cause) ?? "";
        return refusal.Length > 0 ? null : EntryKinds.Read(ConfigBlockValues.ToJson(document.Plain()), DocumentSource.File, out refusal);
    }

    /// <summary>Checks an entry together with the others.</summary>
    private static async ValueTask<(HclPosition, string)?> InEntryAsync(ApiRequest request, string text)
    {
        if (EntryOf(request, text, out string wrong, out HclException? cause) is not { } entry)
            return PlaceOf(wrong.Trim(), cause);
        string? refusal;
        var problems = new EntryProblems(compiles: false);
        try
        {
            refusal = await request.Services.Entries.CheckAsync(EntryChange.Set(entry), request.Caller, problems.Blamed, request.Aborted);
            _ = EntryKinds.Refusal(entry, problems);
        }
        catch (PermissionDeniedException denied)
        {
            refusal = denied.Message;
        }

        return refusal is null ? null : (PlaceOfName(text, problems.Blamed, entry.Name), refusal.Trim());
    }

    /// <summary>Checks know no lines. The most exact blamed value that the text has gives the place; else the entry's name does.</summary>
    private static HclPosition PlaceOfName(string text, List<string> blamed, string entryName)
    {
        const int MaxValues = 32;
        IEnumerable<string> values = blamed.TakeLast(MaxValues).Reverse().Select(static value => value.Trim('"'));
        foreach (string name in values.Where(value => value.Length > 0 && value != entryName).Append(entryName))
        {
            int at = text.IndexOf($"\"{name}\"", StringComparison.Ordinal);
            if (at >= 0)
                return new HclPosition(text.AsSpan(0, at).Count('\n') + 1, at - text.LastIndexOf('\n', at));
        }

        return new HclPosition(1, 1);
    }

    private static (HclPosition, string) PlaceOf(string text, Exception? cause) =>
        cause is HclException { Problem: { } problem } placed ? (placed.Position, problem.Trim()) : (new HclPosition(1, 1), text);
}
