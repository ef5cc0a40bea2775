using System.Globalization;
using Praetor.Core;

namespace Praetor.Api;

/// <summary>What an executable was built from. <c>Directory.Build.targets</c> records it.</summary>
/// <param name="Commit">Eight digits, with <c>-dirty</c> if files had changed since; empty if unknown.</param>
/// <param name="Time">Time of the commit, or of the build if there is no commit.</param>
internal sealed record BuildStamp(string Commit, DateTimeOffset Time)
{
    /// <summary>The stamp of this process. A program that only hosts the agent's classes has no commit, and the time 0.</summary>
    public static BuildStamp Current { get; } = Parse(AppContext.GetData("Praetor.Build") as string);

    /// <summary>The time in RFC 3339.</summary>
    public string Date => Time.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>Version and commit in one word: <c>1.2.3+1a2b3c4d</c>.</summary>
    public string Release => Commit.Length == 0 ? ProductVersion.Own : $"{ProductVersion.Own}+{Commit}";

    /// <summary>Reads <c>SECONDS:COMMIT</c>.</summary>
    public static BuildStamp Parse(string? stamp) =>
        stamp?.Split(':', 2) is [var time, var commit] && uint.TryParse(time, CultureInfo.InvariantCulture, out uint seconds)
            ? new BuildStamp(commit, DateTimeOffset.FromUnixTimeSeconds(seconds))
            : new BuildStamp("", DateTimeOffset.UnixEpoch);
}
