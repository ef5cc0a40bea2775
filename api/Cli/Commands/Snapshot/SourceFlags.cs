using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>How <c>migrate</c> reaches its source. The environment is not read, so the target's credentials never go there.</summary>
internal sealed class SourceFlags
{
    private readonly StringFlag _address = new("from", "Address of an agent of the source, in the forms of -http-addr. Required.");
    private readonly StringFlag _token = new("from-token", "Management token of the source.");
    private readonly StringFlag _tokenFile = new("from-token-file", "File that holds the token, used instead of -from-token.");
    private readonly StringFlag _caFile = new("from-ca-file", "As -ca-file, for the source.");
    private readonly StringFlag _caPath = new("from-ca-path", "As -ca-path, for the source.");
    private readonly StringFlag _certificate = new("from-client-cert", "As -client-cert, for the source.");
    private readonly StringFlag _key = new("from-client-key", "As -client-key, for the source.");
    private readonly StringFlag _serverName = new("from-tls-server-name", "As -tls-server-name, for the source.");

    public IReadOnlyList<CliFlag> All => [_address, _token, _tokenFile, _caFile, _caPath, _certificate, _key, _serverName];

    /// <returns>Null with the settings, or the refusal text.</returns>
    public string? Resolve(CliCall call, out ClientSettings settings)
    {
        settings = new ClientSettings
        {
            Address = _address.Get(call.Flags),
            Token = Given(_token),
            CaFile = Given(_caFile),
            CaPath = Given(_caPath),
            ClientCertificate = Given(_certificate),
            ClientKey = Given(_key),
            TlsServerName = Given(_serverName),
            // Without this, a forgotten "https://" would send the management token unencrypted.
            UseTls = (Given(_caFile) ?? Given(_caPath) ?? Given(_certificate) ?? Given(_serverName)) is not null,
        };
        if (settings.Address.Length == 0)
            return "-from is required";
        call.NoEffect(Given(_tokenFile) is not null, " beside -from-token-file", _token);
        if (Given(_tokenFile) is { } file)
        {
            if (GoFile.TryReadText(file, out var content) is { } error)
                return error;
            settings = settings with { Token = content.Trim() };
        }

        return settings.ClientCertificate is null != settings.ClientKey is null ? "-from-client-cert and -from-client-key must be given together" : null;

        string? Given(StringFlag flag) => flag.Get(call.Flags) is { Length: > 0 } value ? value : null;
    }
}
