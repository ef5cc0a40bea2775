using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Mesh;

/// <summary>
/// Changes the certificate authority: settings from clients, and the regular work of the leader. Any server can do it, because one log entry replaces everything together. Thread-safe.
/// </summary>
/// <param name="server">The server.</param>
/// <param name="providers">The providers by name.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class AuthorityControl(ServerRuntime server, IReadOnlyDictionary<string, IAuthorityProvider> providers, TimeProvider time, ILogger log) : IDisposable
{
    private const string Busy = "CA is already in state \"RECONFIGURING\"";

    private readonly SemaphoreSlim _changing = new(1);

    /// <summary>Puts other settings into force, with a new root if they need one (mesh 1.3, 1.4).</summary>
    /// <param name="wanted">Makes the settings from those in force.</param>
    /// <param name="accessorId">Accessor of the client's token, which has been checked; empty for the server itself.</param>
    /// <param name="cancellation">Cancelled when the server stops.</param>
    /// <exception cref="AuthorityRefusedException">They are refused.</exception>
    public async Task ConfigureAsync(Func<AuthorityConfiguration?, AuthorityConfiguration> wanted, string accessorId, CancellationToken cancellation)
    {
        if (!await _changing.WaitAsync(0, CancellationToken.None).ConfigureAwait(false))
            throw new AuthorityRefusedException(Busy);
        try
        {
            StateRoot root = await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
            CertificateAuthority current = root.CertificateAuthority;
            AuthorityConfiguration configuration = wanted(current.Configuration);
            if (current.Configuration is { } before && before.Provider == configuration.Provider && before.Settings.Span.SequenceEqual(configuration.Settings.Span))
                return;
            CertificateAuthority next = await NextAsync(current, configuration, cancellation).ConfigureAwait(false);
            CommandResult result = await server
                .ProposeAsync(new SetCertificateAuthority(next, current.Index).EncodeFor(accessorId), cancellation).ConfigureAwait(false);
            if (!result.IsApplied)
                throw new AuthorityRefusedException(result.Refusal ?? Busy);
            if (next.ActiveRoot!.Id == current.ActiveRoot?.Id)
                AuthorityLog.Configured(log, configuration.Provider);
            else
                AuthorityLog.NewRoot(log, configuration.Provider, next.ActiveRoot.Id, current.ActiveRoot?.Id ?? "none");
            if (current.Configuration is { } old && providers.TryGetValue(old.Provider, out IAuthorityProvider? previous))
                await previous.CleanUpAsync(current, next, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Ends the trust in all former roots at once (mesh 1.4). The built-in provider can first make a new one.</summary>
    /// <exception cref="AuthorityRefusedException">It cannot.</exception>
    public async Task DropRootsAsync(bool replacesActive, string accessorId, CancellationToken cancellation)
    {
        StateRoot root = await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
        CertificateAuthority current = root.CertificateAuthority;
        if (current is not { Configuration: { } configuration, ActiveRoot: { } active })
            throw new AuthorityRefusedException(Local.TrustedRoots.NotReady);
        if (replacesActive && Signer.IsOfSecondary(current))
            throw new AuthorityRefusedException("the root is that of the primary datacenter: replace it there, then drop the old one here");
        if (replacesActive && configuration is not { Provider: BuiltInAuthority.Name, Values.PrivateKey.Length: 0 })
            throw new AuthorityRefusedException("the settings of the CA decide its root: set those of a new one, then drop the old one");
        if (Signer.IsOfSecondary(current) && providers.GetValueOrDefault(configuration.Provider) is SecondaryAuthority secondary)
            await secondary.NeedRootOfPrimaryAsync(active.Certificate, cancellation).ConfigureAwait(false);
        CertificateAuthority next = replacesActive
            ? await NextAsync(current with { Roots = [] }, configuration, cancellation).ConfigureAwait(false)
            : current with { Roots = [active] };
        var command = new SetCertificateAuthority(next, current.Index);
        CommandResult result = await server.ProposeAsync(command.EncodeFor(accessorId), cancellation).ConfigureAwait(false);
        if (!result.IsApplied)
            throw new AuthorityRefusedException(result.Refusal ?? Busy);
        if (replacesActive)
            AuthorityLog.NewRoot(log, configuration.Provider, next.ActiveRoot!.Id, active.Id);
    }

    /// <summary>Drops roots that no valid certificate needs any more, and renews intermediates that have passed half of their life.</summary>
    /// <exception cref="AuthorityRefusedException">The provider does not work.</exception>
    public async Task MaintainAsync(CancellationToken cancellation)
    {
        if (!await _changing.WaitAsync(0, CancellationToken.None).ConfigureAwait(false))
            return;
        try
        {
            CertificateAuthority current = server.Root.CertificateAuthority;
            if (current.Configuration is null)
                return;
            CertificateAuthority next = await NextAsync(current, current.Configuration, cancellation).ConfigureAwait(false);
            // If a client changes the authority meanwhile, the next time is soon enough.
            if (AuthorityRotation.HaveSameKeys(current, next))
                return;
            CommandResult result = await server.ProposeAsync(new SetCertificateAuthority(next, current.Index).Encode(), cancellation).ConfigureAwait(false);
            if (result.IsApplied && next.ActiveRoot!.Id != current.ActiveRoot?.Id)
                AuthorityLog.NewRoot(log, current.Configuration.Provider, next.ActiveRoot.Id, current.ActiveRoot?.Id ?? "none");
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _changing.Dispose();

    private async Task<CertificateAuthority> NextAsync(CertificateAuthority current, AuthorityConfiguration configuration, CancellationToken cancellation)
    {
        if (configuration.Provider == "aws-pca")
            throw new AuthorityRefusedException("could not initialize provider: this version has no CA provider aws-pca; use consul or vault");
        if (!providers.TryGetValue(configuration.Provider, out IAuthorityProvider? provider))
            throw new AuthorityRefusedException($"could not initialize provider: unknown CA provider {GoQuote.Quote(configuration.Provider)}");
        AuthoritySettings settings = AuthoritySettings.Read(configuration.Settings.Span, out string? problem);
        if ((problem ?? settings.Problem()) is { } wrong)
            throw new AuthorityRefusedException($"error configuring provider: {wrong}");
        if (current.ClusterId.Length == 0)
        {
            string? given = AuthoritySettings.ClusterIdOf(configuration.Settings.Span);
            current = current with { ClusterId = string.IsNullOrEmpty(given) ? Guid.NewGuid().ToString() : given };
        }

        AuthorityKeys keys;
        try
        {
            keys = await provider.SetUpAsync(settings, current, cancellation).ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is AuthorityRefusedException or SigningRefusedException)
        {
            throw new AuthorityRefusedException($"error configuring provider: {refused.Message}", refused);
        }

        if (keys.ClusterId.Length > 0)
            current = current with { ClusterId = keys.ClusterId };
        // The key of the previous root stayed in the previous primary datacenter (datacenters 11.3).
        bool isNewPrimary = keys.ClusterId.Length == 0 && Signer.IsOfSecondary(current);
        string? crossSigned = configuration.ForceWithoutCrossSigning || isNewPrimary ? null : await CrossSignAsync(keys.Root, current, cancellation).ConfigureAwait(false);
        return AuthorityRotation.Next(current, configuration, provider.Title, keys, crossSigned, time.GetUtcNow());
    }

    /// <summary>Signs a new root with the one in force; null if the root stays, or if nothing trusts the one in force any more.</summary>
    private async Task<string?> CrossSignAsync(string root, CertificateAuthority current, CancellationToken cancellation)
    {
        if (current is not { ActiveRoot: { } active, Configuration: { } before } || active.NotAfter <= time.GetUtcNow())
            return null;
        using X509Certificate2 next = X509Certificate2.CreateFromPem(root);
        if (AuthorityRotation.IdOf(next) == active.Id)
            return null;
        try
        {
            return await providers[before.Provider].CrossSignAsync(next, current, cancellation).ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is AuthorityRefusedException or SigningRefusedException or CryptographicException)
        {
            throw new AuthorityRefusedException($"the current root cannot sign the new one: {refused.Message}. You can try again with ForceWithoutCrossSigning, but this may cause disruption", refused);
        }
    }
}
