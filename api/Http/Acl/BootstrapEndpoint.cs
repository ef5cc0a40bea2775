using System.Globalization;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Acl;

/// <summary>Creates the first management token: <c>/v1/acl/bootstrap</c> (acl 5.1). Thread-safe.</summary>
/// <param name="newId">Creates a UUID.</param>
/// <param name="dataDirectory">Directory of the reset file; empty without one.</param>
internal sealed class BootstrapEndpoint(Func<Guid> newId, string dataDirectory)
{
    private const string ResetFile = "acl-bootstrap-reset";

    public ValueTask AnswerAsync(ApiRequest request) =>
        request.Options.IsPrimary ? RouteAsync(request) : request.RespondErrorAsync(500, "ACL support disabled");

    /// <summary>
    /// Only a reset goes to the leader, which has its file. A call to the leader is repeated if its answer is lost, and would then be
    /// refused; a write from here gets its first result again.
    /// </summary>
    private async ValueTask RouteAsync(ApiRequest request)
    {
        ServerRuntime server = request.Services.Runtime;
        // An earlier token would lack its policy, or take the place of the configured ones.
        if (!(await AclRequests.TablesAsync(request).ConfigureAwait(false)).IsSetUp)
            await AclDuty.UntilSetUpAsync(server, request.Aborted).ConfigureAwait(false);
        if (server.Root.Acl is { IsSetUp: false, BootstrapIndex: 0 })
            await request.RespondErrorAsync(500, "The leader has not set up ACLs yet; try again").ConfigureAwait(false);
        else if (server.Root.Acl.BootstrapIndex == 0)
            await CreateAsync(request).ConfigureAwait(false);
        else
            await RequestForwarder.AtLeaderAsync(request, CreateAsync).ConfigureAwait(false);
    }

    private async ValueTask CreateAsync(ApiRequest request)
    {
        string secret = "";
        if (request.ContentLength > 0)
        {
            (bool isRead, secret) = await JsonBody.ReadAsync(request, "Request decoding failed", Read).ConfigureAwait(false);
            if (!isRead)
                return;
        }

        AclTables tables = await AclRequests.TablesAsync(request).ConfigureAwait(false);
        long resetIndex = tables.BootstrapIndex == 0 ? 0 : await ReadResetIndexAsync().ConfigureAwait(false);
        string? refusal = tables.BootstrapRefusal(resetIndex);
        if (refusal is null && resetIndex != 0)
            File.Delete(ResetPath);
        refusal ??= secret.Length > 0 ? NodeIds.Error(secret) : null;
        if (refusal is not null)
        {
            await RefuseAsync(request, refusal, tables, resetIndex).ConfigureAwait(false);
            return;
        }

        var token = new AclToken
        {
            AccessorId = newId().ToString(),
            SecretId = secret.Length > 0 ? secret : newId().ToString(),
            Description = "Bootstrap Token (Global Management)",
            PolicyIds = [AclBuiltIn.GlobalManagement.Id],
            CreateTime = request.Services.Time.GetUtcNow(),
        };
        CommandResult result = await request.Services.Runtime.ProposeAsync(new BootstrapAcl(token, resetIndex).Encode(), CancellationToken.None).ConfigureAwait(false);
        if (result.Refusal is { } refused)
        {
            // Another bootstrap may have come first.
            tables = await AclRequests.TablesAsync(request).ConfigureAwait(false);
            await RefuseAsync(request, refused, tables, resetIndex).ConfigureAwait(false);
            return;
        }

        await request.RespondJsonAsync(json =>
        {
            AclToken stored = AclRecord.Read<AclToken>(result);
            json.BeginObject();
            json.Member("ID"u8, stored.SecretId);
            AclJson.TokenFields(json, stored, tables, hasSecret: true);
            json.EndObject();
        }).ConfigureAwait(false);
    }

    private string ResetPath => Path.Combine(dataDirectory, ResetFile);

    private static ValueTask RefuseAsync(ApiRequest request, string text, AclTables tables, long resetIndex) =>
        tables.BootstrapIndex != 0 && resetIndex == 0
            ? request.RespondErrorAsync(403, $"Permission denied: {text}")
            : request.RespondErrorAsync(500, text);

    /// <summary>Reads the reset file. Returns 0 without a valid one.</summary>
    private async ValueTask<long> ReadResetIndexAsync()
    {
        if (dataDirectory.Length == 0 || !File.Exists(ResetPath))
            return 0;
        string text = await File.ReadAllTextAsync(ResetPath).ConfigureAwait(false);
        return long.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out long index) ? index : 0;
    }

    private static string Read(ref GoJsonReader json)
    {
        string secret = "";
        if (!json.BeginObject("struct"))
            return secret;
        while (json.NextField(out string name))
        {
            if (name == "bootstrapsecret")
                secret = json.ReadString(secret);
            else
                json.UnknownField();
        }

        return secret;
    }
}
