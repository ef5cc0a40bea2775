using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Integrations.Vault;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Backups;

namespace Praetor.Api.Cli.Agent;

/// <summary>All paths that a configuration names, each with its use (cli 8.23). An item is a fault, or null for a usable path.</summary>
internal sealed class ConfiguredPaths(AgentConfig config)
{
    private readonly ConfigReader _keys = config.Keys;
    private readonly PathProbe _probe = new(config.DataDirectory);

    /// <summary>The paths without which an agent does not start.</summary>
    public List<string?> OfStart()
    {
        string data = config.DataDirectory;
        List<string?> faults = [_probe.Fault("data_dir", data, PathUse.CreateBelow), OfKey("pid_file", PathUse.Write)];
        // An earlier start by another user leaves files that this one may not use.
        foreach (string name in faults[0] is null && data.Length > 0 ? (string[])["node-id", "raft", "serf", "services", "checks"] : [])
        {
            if (Path.Join(data, name) is var path && Path.Exists(path))
                faults.Add(_probe.Fault("data_dir", path, name == "node-id" ? PathUse.Read : PathUse.WriteBelow));
        }

        AddressSettings addresses = config.Addresses;
        ListenAddress[] listeners = [.. addresses.Http, .. addresses.Https, .. addresses.Grpc, .. addresses.GrpcTls];
        foreach (ListenAddress listener in listeners)
            faults.Add(_probe.Fault("the socket", listener.SocketPath ?? "", PathUse.Listen));
        foreach (LogFile sink in config.Audit.Enabled ? config.Audit.Sinks : [])
            faults.Add(OfLog("audit.sink.path", sink.Path));
        return faults;
    }

    /// <summary>The others. Of the files for TLS, a start names only the first that fails.</summary>
    public List<string?> Others()
    {
        List<string?> faults =
        [
            OfLog("log_file", config.Log.File),
            OfKey("ui_config.dir", PathUse.ReadBelow),
            .. OfList("ui_config.metrics_provider_files", PathUse.Read),
            .. OfList("connect.proxy_paths", PathUse.ReadBelow),
            .. OfList("connect.vault_paths", PathUse.ReadBelow),
            config.Enrollment.IntroToken.Length == 0 ? OfKey("auto_config.intro_token_file", PathUse.Read) : null,
        ];
        foreach (string part in (string[])["defaults", "internal_rpc", "https", "grpc"])
        {
            foreach (string file in (string[])["ca_file", "cert_file", "key_file"])
                faults.Add(OfKey($"tls.{part}.{file}", PathUse.Read));
            faults.Add(OfAuthorities($"tls.{part}.ca_path", _keys.Text($"tls.{part}.ca_path")));
        }

        if (_keys.Text("telemetry.dogstatsd_addr") is var sink && sink.StartsWith(ConfigReader.UnixPrefix, StringComparison.Ordinal))
            faults.Add(_probe.Fault("telemetry.dogstatsd_addr", sink[ConfigReader.UnixPrefix.Length..], PathUse.Exists));
        AddBackups(faults);
        AddVault(faults);
        AddCloudJoin(faults);
        foreach (string list in (string[])["services", "checks", "watches"])
            AddDefinitions(faults, list, _keys.Root.Find(list) ?? ConfigValue.Null);
        return faults;
    }

    private string? OfKey(string key, PathUse use) => _probe.Fault(key, _keys.Text(key), use);

    private IEnumerable<string?> OfList(string key, PathUse use) => _keys.List(key).Select(path => _probe.Fault(key, path, use));

    private string? OfLog(string key, string path) =>
        _probe.Fault(key, path, Path.EndsInDirectorySeparator(path) ? PathUse.CreateBelow : PathUse.Create);

    private string? OfAuthorities(string key, string path) =>
        _probe.Fault(key, path, Directory.Exists(path) ? PathUse.ReadBelow : PathUse.Read);

    private void AddBackups(List<string?> faults)
    {
        if (config.Backups is not { IsOfServer: true } backups)
            return;
        foreach (BackupPlan plan in backups.PlansOfServer(TimeProvider.System))
        {
            string key = plan.Bucket is null ? "local_storage.path" : "snapshot.local_scratch_path";
            PathUse use = plan is { IsInData: true, Bucket: null } ? PathUse.CreateBelow : PathUse.WriteBelow;
            if (backups.Text(key).Length > 0)
                faults.Add(_probe.Fault($"{BackupSettings.Stanza}.{key}", plan.Directory, use));
        }

        faults.Add(OfKey($"{BackupSettings.Stanza}.aws_storage.web_identity_token_file", PathUse.Read));
    }

    private void AddVault(List<string?> faults)
    {
        const string Key = "connect.ca_config";
        if (!config.Server || config.Mesh.CaProvider != "vault")
            return;
        var access = new VaultAccess(AuthoritySettings.Read(config.Mesh.CaSettings, out _));
        faults.Add(OfAuthorities(Key, access.CaPath));
        foreach (string file in (string[])[access.CaFile, access.CertFile, access.KeyFile, .. VaultLoginRequest.FilesOf(access).Values])
            faults.Add(_probe.Fault(Key, file, PathUse.Read));
    }

    private void AddCloudJoin(List<string?> faults)
    {
        foreach (string key in (string[])["retry_join", "retry_join_wan", "primary_gateways"])
        {
            foreach (string word in _keys.List(key).SelectMany(static line => line.Split(' ')))
            {
                if (word.Split('=', 2) is ["credentials_file" or "kubeconfig", [not '"', ..] file])
                    faults.Add(_probe.Fault(key, file, PathUse.Read));
            }
        }
    }

    /// <summary>Services hold checks and sidecars, and those hold their own.</summary>
    private void AddDefinitions(List<string?> faults, string key, ConfigValue block)
    {
        string Text(string name) => block.Find(name)?.AsString ?? "";
        if (block.Find("args")?.Items is [{ AsString: var program }, ..]
            && Path.GetFileName(program) != program && Text("docker_container_id").Length == 0)
            faults.Add(_probe.Fault($"{key}.args", program, PathUse.Run));
        if (config.Mesh.RunsProxies)
        {
            faults.Add(_probe.Fault($"{key}.local_bind_socket_path", Text("local_bind_socket_path"), PathUse.Listen));
            if (Text("type") == "file")
                faults.Add(_probe.Fault($"{key}.path", Text("path"), PathUse.Write));
        }

        foreach (ConfigValue item in block.Items)
            AddDefinitions(faults, key, item);
        foreach ((string name, ConfigValue member) in block.Members)
        {
            if (name is "check" or "checks" or "connect" or "sidecar_service" or "proxy" or "upstreams" or "access_logs")
                AddDefinitions(faults, $"{key}.{name}", member);
        }
    }
}
