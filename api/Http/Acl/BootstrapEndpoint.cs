using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Acl;

/// <summary>Creates the first management token: <c>/v1/acl/bootstrap</c> (acl 5.1). Thread-safe.</summary>
/// <param name="newId">Creates a UUID.</param>
/// <param name="dataDirectory">Directory of the reset file; empty without one.</param>
internal sealed class BootstrapEndpoint(Func<Guid> newId, string dataDirectory)
{
    private const string ResetFile = "acl-bootstrap-reset";
    private const int SeedDigits = 64;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    public ValueTask AnswerAsync(ApiRequest request) =>
        request.Options.IsPrimary ? RouteAsync(request) : request.RespondErrorAsync(500, "ACL support disabled");

    /// <summary>
    /// Only a reset goes to the leader, which has its file. That call is repeated if its answer is lost, as in an election. So it
    /// carries a seed for the ids of the token, by which any leader recognizes the token that the first attempt has created.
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
            await ResetAsync(request).ConfigureAwait(false);
    }

    private ValueTask ResetAsync(ApiRequest request)
    {
        if (request.RequestHeaders.First(HeaderNames.BootstrapSeed) is null)
            request.RequestHeaders.Set(HeaderNames.BootstrapSeed, RandomNumberGenerator.GetHexString(SeedDigits));
        return RequestForwarder.AtLeaderAsync(request, CreateAsync);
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
        bool isFileUsed = refusal is null && resetIndex != 0;
        refusal ??= secret.Length > 0 ? NodeIds.Error(secret) : null;
        AclToken? stored = null;
        if (refusal is null)
        {
            if (await WriteAsync(request, new BootstrapAcl(NewToken(request, secret), resetIndex)).ConfigureAwait(false) is not { } result)
            {
                await request.Services.Time.Delay(s_pause, request.Aborted).ConfigureAwait(false);
                await ResetAsync(request).ConfigureAwait(false);
                return;
            }

            refusal = result.Refusal;
            stored = refusal is null ? AclRecord.Read<AclToken>(result) : null;
        }

        // Not earlier: a repeated call would find neither the file nor the token.
        if (isFileUsed)
            File.Delete(ResetPath);
        if (stored is null)
        {
            // Another bootstrap may have come first, or an earlier attempt of this one.
            tables = await AclRequests.TablesAsync(request).ConfigureAwait(false);
            stored = SeededId(request, "accessor") is { } accessor ? tables.FindToken(accessor) : null;
        }

        if (stored is null || (refusal is not null && stored.CreateIndex != tables.BootstrapIndex))
        {
            await RefuseAsync(request, refusal!, tables, resetIndex).ConfigureAwait(false);
            return;
        }

        await request.RespondJsonAsync(json => AclJson.Token(json, stored, tables, hasSecret: true, repeatsSecretAsId: true))
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Null if the leader changes during a reset. A deposed leader must not forward that write: it could create the token after the next
    /// leader has refused the repeated call.
    /// </summary>
    private static async ValueTask<CommandResult?> WriteAsync(ApiRequest request, BootstrapAcl bootstrap)
    {
        if (bootstrap.ResetIndex == 0)
            return await request.Services.Runtime.ProposeAsync(bootstrap.Encode(), CancellationToken.None).ConfigureAwait(false);
        try
        {
            return await request.Services.Runtime.ProposeAsLeaderAsync(bootstrap.Encode()).ConfigureAwait(false);
        }
        catch (LeadershipLostException)
        {
            return null;
        }
    }

    private AclToken NewToken(ApiRequest request, string secret) => new()
    {
        AccessorId = SeededId(request, "accessor") ?? newId().ToString(),
        SecretId = secret.Length > 0 ? secret : SeededId(request, "secret") ?? newId().ToString(),
        Description = "Bootstrap Token (Global Management)",
        PolicyIds = [AclBuiltIn.GlobalManagement.Id],
        CreateTime = request.Services.Time.GetUtcNow(),
    };

    /// <summary>A hash, so that the accessor, which others may read, does not lead to the seed. Null without a seed.</summary>
    private static string? SeededId(ApiRequest request, string use) =>
        request.RequestHeaders.First(HeaderNames.BootstrapSeed) is { Length: SeedDigits } seed
            ? new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(use + seed)).AsSpan(0, 16)).ToString()
            : null;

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

    private static string Read(ref GoJsonReader json) => JsonBody.ReadSoleField(ref json, "bootstrapsecret", "struct") ?? "";
}
