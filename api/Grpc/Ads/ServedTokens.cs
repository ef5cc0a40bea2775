using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Grpc.Ads;

/// <summary>The tokens behind a stream's last configuration. They decide which other stream may have its inputs. Thread-safe.</summary>
/// <param name="service">What the proxy stands for.</param>
/// <param name="reader">Reads the inputs. Secret.</param>
/// <param name="stream">Of the stream. Secret.</param>
/// <param name="rights">Those for which the configuration was built.</param>
internal sealed class ServedTokens(string service, string reader, string stream, Authorizer rights)
{
    /// <summary>Of the stream's token; null once it was refused.</summary>
    private volatile Authorizer? _rights = rights;

    /// <summary>
    /// Returns the rights that decide which keys a new stream gets; null if it gets nothing. A down policy may allow everything to a token
    /// that nobody can check. Such a token gets only what it has had before.
    /// </summary>
    /// <param name="ownReader">The token that reads the inputs of the new stream.</param>
    /// <param name="token">Of the new stream.</param>
    /// <param name="caller">Behind that token.</param>
    public Authorizer? RightsOf(string ownReader, string token, Caller caller)
    {
        if (ownReader != reader)
            return null;
        if (caller.AccessorId != Caller.Unresolved)
            return caller.Authorizer;
        return token == stream ? _rights : null;
    }

    /// <summary>Notes that a token may not act for the proxy. True if it reads the inputs, which must then be dropped.</summary>
    public bool Revoke(string token)
    {
        if (token == stream)
            _rights = null;
        return token == reader;
    }

    /// <summary>Asks for the present rights of both tokens. False if the inputs must be dropped.</summary>
    public async Task<bool> CheckAsync(ICallerResolver? callers)
    {
        if (_rights is { } before)
            Interlocked.CompareExchange(ref _rights, await RightsNowAsync(callers, stream, before).ConfigureAwait(false), before);
        return await RightsNowAsync(callers, reader, Caller.None.Authorizer).ConfigureAwait(false) is not null;
    }

    private async Task<Authorizer?> RightsNowAsync(ICallerResolver? callers, string token, Authorizer ifUnresolved)
    {
        try
        {
            Caller caller = await callers.CallerAsync(token, CancellationToken.None).ConfigureAwait(false);
            if (caller.AccessorId == Caller.Unresolved)
                return ifUnresolved;
            return caller.Authorizer.Allows(ProxyRights.Needed(service)) ? caller.Authorizer : null;
        }
        catch (PermissionDeniedException)
        {
            return null;
        }
    }
}
