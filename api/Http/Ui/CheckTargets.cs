using System.Text.RegularExpressions;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Api.Http.Ui;

/// <summary>What checks connect to (ui 4.3). Credentials, queries, headers, bodies and command lines are left out: they can hold secrets.</summary>
internal static partial class CheckTargets
{
    /// <summary>The target of a check whose definition is in the catalog; empty if it has none.</summary>
    public static string Of(CheckDefinitionRecord check) => Of(check.Method, check.Http, [check.Tcp, check.Udp, check.Grpc, check.H2Ping], check.OsService);

    /// <summary>Answers with the checks that this agent runs (ui 2.2). The catalog has neither their targets nor their newest outputs.</summary>
    public static ValueTask AnswerAsync(ApiRequest request, LocalAgent agent)
    {
        IReadOnlyList<LocalCheck> checks = request.Visible(agent.Snapshot.Checks.Values, static (rights, check) => CatalogRights.MayRead(rights, check.Record));
        return request.RespondObjectAsync(json =>
        {
            foreach (LocalCheck check in checks)
            {
                json.Name(check.Record.CheckId);
                json.BeginObject();
                json.Member("target"u8, check.Spec is { } spec ? Of(spec.Method, spec.Http, [spec.Tcp, spec.Udp, spec.Grpc, spec.H2Ping], spec.OsService.Length > 0 ? spec.OsService : AliasOf(spec.AliasService, spec.AliasNode, request.Caller.Authorizer)) : "");
                json.Member("status"u8, check.Record.Status);
                json.Member("output"u8, OutputOf(check.Spec, check.Record.Output));
                json.EndObject();
            }
        });
    }

    /// <summary>Outputs repeat the target. Its credentials and its query are left out there, too.</summary>
    public static string OutputOf(CheckSpec? spec, string output)
    {
        if (spec is null)
            return output;
        foreach (string target in (string[])[spec.Http, spec.Tcp, spec.Udp, spec.Grpc, spec.H2Ping])
        {
            if (target.IndexOf('?', StringComparison.Ordinal) is >= 0 and var query && query < target.Length - 1)
                output = output.Replace(target[query..], "?...", StringComparison.Ordinal);
            if (target != spec.Http && target.LastIndexOf('@') is > 0 and var at)
                output = output.Replace(target[..(at + 1)], "", StringComparison.Ordinal);
        }

        return spec.Http.Length == 0 ? output : QuotedQuery().Replace(UserInfo().Replace(output, "://"), "${start}?...\"");
    }

    [GeneratedRegex("""://[^/?#\s"]*@""")]
    private static partial Regex UserInfo();

    /// <summary>A failure quotes the URL, which may have escapes, or come from a redirect.</summary>
    [GeneratedRegex("""^(?<start>\w+ "[^"?]*)\?(?:\\.|[^"\\])*["]""")]
    private static partial Regex QuotedQuery();

    /// <summary>An alias names another instance or node. Rules cannot judge the id of an instance, so that needs the right to read all services.</summary>
    private static string AliasOf(string serviceId, string node, Authorizer rights) =>
        node.Length > 0 && !rights.NodeRead(node) ? "" : serviceId.Length == 0 ? node : rights.ServiceReadAll ? serviceId : "";

    private static string Of(string method, string http, string[] addresses, string name) => Uri.TryCreate(http, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https"
        ? $"{(method.Length > 0 ? method : "GET")} {url.Scheme}://{url.Authority}{url.AbsolutePath}{(url.Query.Length > 0 ? "?..." : "")}"
        : Array.Find(addresses, static target => target.Length > 0) is { } address ? WithoutSecrets(address) : name;

    /// <summary>With an @ behind a ?, either side can be a secret: the start of a password or the end of a query. Then nothing is shown.</summary>
    private static string WithoutSecrets(string address)
    {
        string beforeQuery = address.Split('?')[0];
        int start = address.LastIndexOf('@') + 1;
        return start > beforeQuery.Length ? "" : beforeQuery[start..];
    }
}
