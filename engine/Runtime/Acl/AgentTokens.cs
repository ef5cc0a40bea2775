using System.Collections.Immutable;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Storage;

namespace Praetor.Runtime.Acl;

/// <summary>
/// The tokens that an agent uses itself (acl 1). They come from the configuration. Operators can change them at runtime, and a file keeps such changes if that is
/// configured. Thread-safe.
/// </summary>
public sealed class AgentTokens
{
    /// <summary>Name of the token for requests without one.</summary>
    public const string Default = "default";

    /// <summary>Name of the token for the agent's own calls.</summary>
    public const string Agent = "agent";

    /// <summary>Name of the token that administers this agent while no server answers.</summary>
    public const string Recovery = "agent_recovery";

    /// <summary>Name of the token for replication between datacenters.</summary>
    public const string Replication = "replication";

    /// <summary>Name of the token that registers the services and checks of configuration files.</summary>
    public const string FileRegistration = "config_file_service_registration";

    /// <summary>Name of the token for DNS queries.</summary>
    public const string Dns = "dns";

    private readonly Lock _gate = new();
    private readonly string _path;
    private readonly ILogger _log;
    private bool _isUnread;
    private ImmutableDictionary<string, string> _changed = ImmutableDictionary<string, string>.Empty;
    private volatile ImmutableDictionary<string, string> _tokens = ImmutableDictionary<string, string>.Empty;

    /// <summary>Creates the store without tokens. Call <see cref="Configure"/>.</summary>
    /// <param name="path">File that keeps changes; empty for none.</param>
    /// <param name="log">Log; optional.</param>
    public AgentTokens(string path = "", ILogger? log = null) => (_path, _log) = (path, log ?? NullLogger.Instance);

    /// <summary>Raised when the token of the agent's own calls or of registrations has changed, or has become valid.</summary>
    public event Action? Changed;

    /// <summary>All names.</summary>
    public static IReadOnlyList<string> Names { get; } = [Default, Agent, Recovery, Replication, FileRegistration, Dns];

    /// <summary>Returns a token; empty if it is not set. Secret.</summary>
    public string this[string name] => _tokens.GetValueOrDefault(name, "");

    /// <summary>The token for the agent's own calls. Secret.</summary>
    public string OfAgent => Texts.FirstOf(this[Agent], Received, this[Default]);

    /// <summary>The agent token from auto_config; empty for none. One that the operator sets wins. Secret.</summary>
    public string Received { get; set; } = "";

    /// <summary>The token <see cref="Recovery"/>, with which that of each request is compared. Secret.</summary>
    public string OfRecovery { get; private set; } = "";

    /// <summary>The token for DNS queries. Secret.</summary>
    public string OfDns => Texts.FirstOf(this[Dns], this[Default]);

    /// <summary>True if a token that was set at runtime is in use.</summary>
    public bool HasChanges => _changed.Any(each => this[each.Key] == each.Value);

    /// <summary>Applies the tokens of a configuration. Changes at runtime are lost, unless they are persisted.</summary>
    /// <param name="configured">The tokens.</param>
    /// <param name="isPreferred">True if they take precedence over the persisted ones.</param>
    public void Configure(IReadOnlyDictionary<string, string> configured, bool isPreferred = false)
    {
        ImmutableDictionary<string, string> before = _tokens;
        lock (_gate)
        {
            try
            {
                ReadFile();
            }
            catch (IOException failure)
            {
                AclLog.TokensUnreadable(_log, _path, failure.Message);
            }

            var tokens = _changed.ToBuilder();
            foreach (string name in Names)
            {
                if (configured.GetValueOrDefault(name, "") is not { Length: > 0 } secret)
                    continue;
                if (tokens.ContainsKey(name) && !isPreferred)
                    AclLog.PersistedTokenWins(_log, name);
                else
                    tokens[name] = secret;
            }

            _tokens = tokens.ToImmutable();
            OfRecovery = this[Recovery];
        }

        RaiseIfChanged(before);
    }

    /// <summary>Sets a token; an empty one clears it.</summary>
    /// <exception cref="IOException">The file cannot be read or written. The tokens in use are unchanged.</exception>
    public void Set(string name, string secret)
    {
        ImmutableDictionary<string, string> before = _tokens;
        lock (_gate)
        {
            // The file may hold other tokens, which must not be overwritten.
            if (_isUnread)
                ReadFile();
            ImmutableDictionary<string, string> changed = secret.Length > 0 ? _changed.SetItem(name, secret) : _changed.Remove(name);
            if (_path.Length > 0)
                DurableFile.Replace(_path, Encode(changed));
            _changed = changed;
            _tokens = _tokens.SetItem(name, secret);
            OfRecovery = this[Recovery];
        }

        RaiseIfChanged(before);
    }

    /// <summary>Raises <see cref="Changed"/>, because the datacenter may accept the tokens from now on.</summary>
    public void Recheck() => Changed?.Invoke();

    private void RaiseIfChanged(ImmutableDictionary<string, string> before)
    {
        if (new[] { Default, Agent, FileRegistration }.Any(name => before.GetValueOrDefault(name, "") != this[name]))
            Changed?.Invoke();
    }

    private void ReadFile()
    {
        _isUnread = true;
        _changed = TokensInFile();
        _isUnread = false;
    }

    private ImmutableDictionary<string, string> TokensInFile()
    {
        var tokens = ImmutableDictionary.CreateBuilder<string, string>();
        try
        {
            if (_path.Length == 0 || !DurableFile.Exists(_path))
                return tokens.ToImmutable();
            using JsonDocument json = JsonDocument.Parse(File.ReadAllBytes(_path));
            foreach (JsonProperty member in json.RootElement.EnumerateObject())
            {
                // Versions before 1.11 wrote agent_master.
                string name = member.Name == "agent_master" ? Recovery : member.Name;
                if (Names.Contains(name) && member.Value.GetString() is { Length: > 0 } secret)
                    tokens[name] = secret;
            }
        }
        catch (Exception unreadable) when (unreadable is UnauthorizedAccessException or JsonException or InvalidOperationException)
        {
            AclLog.TokensUnreadable(_log, _path, unreadable.Message);
        }

        return tokens.ToImmutable();
    }

    private static byte[] Encode(ImmutableDictionary<string, string> tokens) => JsonObjects.Write(json =>
    {
        foreach (string name in Names.Where(tokens.ContainsKey))
            json.WriteString(name, tokens[name]);
    });
}
