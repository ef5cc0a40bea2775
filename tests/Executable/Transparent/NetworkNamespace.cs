using System.Diagnostics;

namespace Praetor.Tests.Executable.Transparent;

/// <summary>A network namespace without a name or a way out. It ends with its processes, so a killed test leaves no rule and no device behind.</summary>
internal sealed class NetworkNamespace : IDisposable
{
    private readonly List<Process> _processes;

    private NetworkNamespace(Process holder) => _processes = [holder];

    public int HolderId => _processes[0].Id;

    public string Path => $"/proc/{HolderId}/ns/net";

    /// <summary>Returns null without the right to make one, or without a tool or a part of the kernel.</summary>
    public static async Task<NetworkNamespace?> TryMakeAsync()
    {
        if (!OperatingSystem.IsLinux())
            return null;
        Process holder = Launch("sh", "-c", """
            exec unshare --net sh -ec 'for tool in nsenter setpriv curl dig python3; do command -v $tool > /dev/null; done
              ip link set lo up; ip link add name trial type veth; ip link delete trial
              nft -c "add table ip t; add chain ip t c { type nat hook output priority 0; }; add rule ip t c redirect"; iptables -t nat -S > /dev/null
              echo ready; exec cat' 2> /dev/null
            """);
        if (await holder.StandardOutput.ReadLineAsync() == "ready")
            return new NetworkNamespace(holder);
        holder.Dispose();
        return null;
    }

    /// <summary>Runs a line of shell inside, and returns what it has printed.</summary>
    public async Task<string> RunAsync(string line)
    {
        using Process shell = Enter($"exec 2>&1; {line}");
        return (await shell.StandardOutput.ReadToEndAsync()).Trim();
    }

    /// <summary>Starts a program that runs until the namespace is disposed.</summary>
    public void Start(string command) => _processes.Add(Enter($"exec {command} > /dev/null 2>&1"));

    public void Dispose()
    {
        foreach (Process process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
    }

    private Process Enter(string line) => Launch("nsenter", $"--net={Path}", "sh", "-c", line);

    private static Process Launch(string program, params string[] arguments) =>
        Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
}
