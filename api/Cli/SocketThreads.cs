using System.Globalization;
using Praetor.Api.Cli.AsEnvoy;

namespace Praetor.Api.Cli;

/// <summary>Settings of the runtime that it reads once, before the first socket of the process. The user's own values stay.</summary>
internal static class SocketThreads
{
    /// <summary>
    /// A process that only forwards bytes does so on the threads that wait for its sockets. An agent must not: bench/README.md has both
    /// measurements. These threads are what Envoy's <c>--concurrency</c> counts.
    /// </summary>
    public static void Choose(string programName, string[] words)
    {
        bool isEnvoy = EnvoyArguments.AreMeant(programName, words);
        if (isEnvoy || words is ["connect", "proxy", ..])
            SetUnlessGiven("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", 1);
        if (isEnvoy && EnvoyArguments.Parse(words, out EnvoyArguments arguments) is null && arguments.Concurrency is { } threads)
            SetUnlessGiven("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", Math.Clamp(threads, 1, Environment.ProcessorCount));
    }

    private static void SetUnlessGiven(string name, int value)
    {
        if (Environment.GetEnvironmentVariable(name) is null)
            Environment.SetEnvironmentVariable(name, value.ToString(CultureInfo.InvariantCulture));
    }
}
