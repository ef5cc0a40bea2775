using System.Text.Json;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Runtime.Agent.Store;

/// <summary>A service as kept on disk.</summary>
internal sealed record StoredService(ServiceRecord Record, string Token, bool IsSidecar)
{
    /// <summary>See <see cref="LocalService.LostChecks"/>.</summary>
    public string[] LostChecks { get; init; } = [];
}

/// <summary>A check as kept on disk: status and output are not, they have to be found out again.</summary>
/// <param name="Record">Its record without status and output.</param>
/// <param name="Spec">How it runs; null for maintenance.</param>
/// <param name="Token">Token it was registered with.</param>
internal sealed record StoredCheck(CheckRecord Record, CheckSpec? Spec, string Token);

/// <summary>What a TTL check last said, or another check before the agent stopped.</summary>
/// <param name="CheckId">Its id.</param>
/// <param name="Status">Status.</param>
/// <param name="Output">Output.</param>
/// <param name="ExpiresUnixMs">Until when that counts.</param>
/// <param name="ExposedPort">The port at which Consul had a proxy expose it; 0 for none.</param>
internal sealed record StoredCheckState(string CheckId, string Status, string Output, long ExpiresUnixMs, int ExposedPort = 0);

/// <summary>
/// The JSON documents of the data directory. Names are Consul's where it has them; members that are missing read as their default,
/// unknown ones are passed over, so that older and newer files can be read. Decoding also reads Consul's form.
/// </summary>
internal static class AgentFiles
{
    /// <summary>Settings of proxies may have a thousand levels (the HTTP API's bound); the document adds a few.</summary>
    private static readonly JsonDocumentOptions s_deep = new() { MaxDepth = 1024 };

    /// <summary>True for the exceptions that decoding throws on what is no such document.</summary>
    public static bool IsMalformed(Exception failure) =>
        failure is JsonException or InvalidOperationException or KeyNotFoundException or FormatException;

    /// <summary>True for a document of any kind with a member that only Consul writes.</summary>
    public static bool IsOfConsul(byte[] document)
    {
        using JsonDocument json = JsonDocument.Parse(document, s_deep);
        JsonElement root = json.RootElement;
        return (root.Child("Source") ?? root.Child("Expires") ?? root.Child("Service")?.Child("CreateIndex")
            ?? root.Child("Check")?.Child("Node") ?? root.Child("ChkType")?.Child("Interval") ?? root.Child("ChkType")?.Child("TTL"))
            is not null;
    }

    public static byte[] Encode(StoredService stored) => JsonObjects.Write(json =>
    {
        json.WriteString("Token", stored.Token);
        json.WriteBoolean("LocallyRegisteredAsSidecar", stored.IsSidecar);
        if (stored.LostChecks.Length > 0)
            json.TextList("LostChecks", stored.LostChecks);
        json.WriteStartObject("Service");
        RecordFiles.WriteService(json, stored.Record);
        json.WriteEndObject();
    });

    public static StoredService DecodeService(byte[] document)
    {
        using JsonDocument json = JsonDocument.Parse(document, s_deep);
        JsonElement root = json.RootElement;
        ServiceRecord record = RecordFiles.ReadService(root.GetProperty("Service"));
        record = record with { Name = Shared(record.Name, record.Id) };
        return record.Id.Length == 0 || record.Name.Length == 0
            ? throw new JsonException("service without ID or name")
            : new StoredService(record, root.Text("Token"), root.Flag("LocallyRegisteredAsSidecar"))
            {
                LostChecks = root.TextList("LostChecks") ?? [],
            };
    }

    public static byte[] Encode(StoredCheck stored) => JsonObjects.Write(json =>
    {
        json.WriteString("Token", stored.Token);
        json.WriteStartObject("Check");
        json.WriteString("CheckID", stored.Record.CheckId);
        json.WriteString("Name", stored.Record.Name);
        json.WriteString("Notes", stored.Record.Notes);
        json.WriteString("ServiceID", stored.Record.ServiceId);
        json.WriteString("Type", stored.Record.Type);
        json.WriteString("Interval", stored.Record.Interval);
        json.WriteString("Timeout", stored.Record.Timeout);
        json.WriteEndObject();
        if (stored.Spec is null)
            return;
        json.WriteStartObject("ChkType");
        RecordFiles.WriteSpec(json, stored.Spec);
        json.WriteEndObject();
    });

    public static StoredCheck DecodeCheck(byte[] document)
    {
        using JsonDocument json = JsonDocument.Parse(document, s_deep);
        JsonElement root = json.RootElement;
        JsonElement check = root.GetProperty("Check");
        string id = check.Text("CheckID");
        var record = new CheckRecord
        {
            CheckId = id,
            Name = Shared(check.Text("Name"), id),
            Notes = check.Text("Notes"),
            ServiceId = check.Text("ServiceID"),
            Type = check.Text("Type"),
            Interval = check.Text("Interval"),
            Timeout = check.Text("Timeout"),
            Status = CheckStatus.Critical,
        };
        if (record.CheckId.Length == 0)
            throw new JsonException("check without ID");
        CheckSpec? spec = root.Child("ChkType") is { } type ? SpecOf(record, RecordFiles.ReadSpec(type)) : null;
        return new StoredCheck(record, spec, root.Text("Token"));
    }

    public static byte[] Encode(StoredCheckState stored) => JsonObjects.Write(json =>
    {
        json.WriteString("CheckID", stored.CheckId);
        json.WriteString("Status", stored.Status);
        json.WriteString("Output", stored.Output);
        json.WriteNumber("ExpiresUnixMs", stored.ExpiresUnixMs);
        if (stored.ExposedPort != 0)
            json.WriteNumber("ExposedPort", stored.ExposedPort);
    });

    public static StoredCheckState DecodeState(byte[] document)
    {
        using JsonDocument json = JsonDocument.Parse(document, s_deep);
        JsonElement root = json.RootElement;
        long expires = root.Child("ExpiresUnixMs")?.GetInt64() ?? root.Number("Expires") * 1000;
        return new StoredCheckState(
            root.Text("CheckID"), root.Text("Status"), root.Text("Output"), expires, (int)root.Number("ExposedPort"));
    }

    /// <summary>Equal specs give equal bytes.</summary>
    public static byte[] EncodeSpec(CheckSpec spec) => JsonObjects.Write(json => RecordFiles.WriteSpec(json, spec));

    /// <summary>Compares two specs with their lists and maps.</summary>
    public static bool AreEqual(CheckSpec one, CheckSpec other) =>
        one == other || EncodeSpec(one).AsSpan().SequenceEqual(EncodeSpec(other));

    private static CheckSpec SpecOf(CheckRecord record, CheckSpec stored) =>
        stored with { CheckId = record.CheckId, Name = Shared(stored.Name, record.Name), Notes = Shared(stored.Notes, record.Notes) };

    /// <summary>Keeps equal texts once, as a registration does. An agent that was full must fit into its heap again.</summary>
    private static string Shared(string text, string known) => text == known ? known : text;
}
