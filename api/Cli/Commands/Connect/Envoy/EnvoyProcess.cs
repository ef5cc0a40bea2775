using System.Text;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Xds;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Cli.Commands.Connect.Envoy;

/// <summary>Runs Envoy in the place of this process, so that signals and the exit code are Envoy's (mesh 7.2).</summary>
internal static class EnvoyProcess
{
    private const string Skip = "-ignore-envoy-compatibility skips this check";
    private const string NoHotRestart = "--disable-hot-restart";
    private const string DrainStrategy = "--drain-strategy";

    /// <summary>A shorter token, such as <c>root</c>, is also part of harmless values.</summary>
    private const int MinDistinctiveLength = 16;

    private static readonly string[] s_products = ["CONSUL_", "PRAETOR_", "NOMAD_", "VAULT_"];
    private static readonly TimeSpan s_versionTime = TimeSpan.FromSeconds(30);
    private static readonly string[] s_hotRestart = ["--restart-epoch", "--hot-restart-version", "--parent-shutdown-time-s"];

    /// <summary>Asks the program for its version.</summary>
    /// <exception cref="FormatException">It is missing or not supported; the message is for the user.</exception>
    public static async Task CheckAsync(string binary, TimeProvider time, CancellationToken cancellation)
    {
        using var limit = time.Deadline(s_versionTime);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        byte[] printed = new byte[4096];
        int length;
        try
        {
            List<KeyValuePair<string, string>> emptied = [];
            foreach (string name in SecretVariables(""))
                emptied.Add(new(name, ""));
            ChildProcess child = ChildProcess.Start(new ChildCommand([binary, "--version"]) { Environment = emptied });
            await using (child.ConfigureAwait(false))
                length = await child.Output.ReadAtLeastAsync(printed, printed.Length, false, either.Token).ConfigureAwait(false);
        }
        catch (ChildStartException error)
        {
            throw new FormatException($"Couldn't find envoy binary: {error.Message}");
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            throw new FormatException($"{binary} --version did not end; {Skip}");
        }

        if (Refusal(Encoding.UTF8.GetString(printed, 0, length)) is { } refusal)
            throw new FormatException($"{refusal}; {Skip}");
    }

    /// <summary>Checks what <c>--version</c> has printed, such as <c>envoy  version: HASH/1.36.2/Clean/RELEASE/BoringSSL</c>.</summary>
    public static string? Refusal(string printed)
    {
        // The built-in proxy can be called in Envoy's place.
        if (printed.Contains("Praetor", StringComparison.Ordinal))
            return null;
        if (printed.Split("version:", 2) is not [_, string build] || build.Split('/') is not [_, string version, ..]
            || version.Split('.') is not [string major, string minor, _, ..]
            || !Version.TryParse($"{major}.{minor}", out Version? release))
        {
            return "Couldn't get envoy version: --version has printed none";
        }

        return release >= XdsNode.OldestEnvoy && release <= XdsNode.NewestEnvoy ? null
            : $"Envoy version {version.Trim()} is not supported, only {XdsNode.OldestEnvoy} to {XdsNode.NewestEnvoy}";
    }

    /// <summary>
    /// Adds two defaults, unless the user's arguments are about them. Hot restart is off, since two Envoys on a host would share its
    /// memory. Draining is immediate, since open connections keep the intentions of the listener that has accepted them.
    /// </summary>
    public static string[] Arguments(string binary, string configPath, IReadOnlyList<string> own)
    {
        // Envoy also takes an option and its value as one word.
        string[] names = [.. own.Select(static word => word.Split([' ', '='], 2)[0])];
        string[] restart = names.Any(static name => name == NoHotRestart || s_hotRestart.Contains(name)) ? [] : [NoHotRestart];
        string[] drain = names.Contains(DrainStrategy) ? [] : [DrainStrategy, "immediate"];
        return [binary, "--config-path", configPath, .. restart, .. drain, .. own];
    }

    /// <summary>Does not return. The bootstrap holds the token, so it is passed in a pipe.</summary>
    /// <exception cref="FormatException">The message is for the user.</exception>
    public static void Exec(string binary, string bootstrap, string token, IReadOnlyList<string> arguments)
    {
        try
        {
            string configPath = ProcessReplacement.WriteToInheritedPipe(Encoding.UTF8.GetBytes(bootstrap));
            ProcessReplacement.Exec(Arguments(binary, configPath, arguments), SecretVariables(token));
        }
        catch (ChildStartException error)
        {
            throw new FormatException($"Failed to exec envoy: {error.Message}");
        }
    }

    /// <summary>Envoy can copy its environment into logs and requests. It keeps other credentials, since it needs those of AWS.</summary>
    private static IEnumerable<string> SecretVariables(string token)
    {
        foreach (System.Collections.DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            string name = (string)variable.Key;
            bool isOfProduct = s_products.Any(each => name.StartsWith(each, StringComparison.Ordinal));
            if (name == "CONSUL_HTTP_AUTH" || (isOfProduct && name.Contains("TOKEN", StringComparison.Ordinal))
                || (token.Length >= MinDistinctiveLength && ((string)variable.Value!).Contains(token, StringComparison.Ordinal)))
            {
                yield return name;
            }
        }
    }
}
