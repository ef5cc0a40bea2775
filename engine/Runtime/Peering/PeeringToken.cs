using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Json;
using Praetor.Core.Ports;
using Praetor.Core.State.Peering;

namespace Praetor.Runtime.Peering;

/// <summary>What an operator carries from the acceptor to the dialer (mesh 10). Secret.</summary>
/// <param name="Acceptor">Its roots, addresses and names.</param>
/// <param name="ManualAddresses">Addresses to use instead.</param>
/// <param name="PeerId">Id of the acceptor's record.</param>
/// <param name="Secret">Usable once.</param>
public sealed record PeeringToken(PeerFacts Acceptor, IReadOnlyList<string> ManualAddresses, string PeerId, string Secret)
{
    /// <summary>Consul's form, with one more field that tells it from Consul's tokens.</summary>
    public string Encode() => Convert.ToBase64String(CompactJson.BytesOf(json =>
    {
        json.BeginObject();
        json.Name("CA"u8);
        json.StringList(Acceptor.Roots);
        json.Name("ManualServerAddresses"u8);
        json.StringList(ManualAddresses.Count > 0 ? ManualAddresses : null);
        json.Name("ServerAddresses"u8);
        json.StringList(Acceptor.Addresses);
        json.Member("ServerName"u8, Acceptor.ServerName);
        json.Member("PeerID"u8, PeerId);
        json.Member("EstablishmentSecret"u8, Secret);
        json.Name("Remote"u8);
        json.BeginObject();
        json.Member("Partition"u8, "");
        json.Member("Datacenter"u8, Acceptor.Datacenter);
        json.Name("Locality"u8);
        json.Null();
        json.EndObject();
        json.Member("Protocol"u8, IPeeringConnection.Protocol);
        json.EndObject();
    }));

    /// <summary>Reads and checks a token.</summary>
    /// <exception cref="PeeringException">It is not usable.</exception>
    public static PeeringToken Decode(string text)
    {
        try
        {
            return Read(GoBase64.Decode(System.Text.Encoding.UTF8.GetBytes(text)));
        }
        catch (GoJsonException malformed)
        {
            throw new PeeringException($"failed to decode token: {malformed.Message}");
        }
    }

    /// <summary>Checks that each address is host:port.</summary>
    /// <exception cref="PeeringException">One is not.</exception>
    internal static void CheckAddresses(IReadOnlyList<string> addresses)
    {
        if (addresses.Count > ImportRules.MaxListed)
            throw new PeeringException($"a peering may have {ImportRules.MaxListed} server addresses");
        foreach (string address in addresses)
        {
            if (address.LastIndexOf(':') is not (> 0 and var colon) || !ushort.TryParse(address.AsSpan(colon + 1), out ushort port) || port == 0)
                throw new PeeringException($"{address} is not a valid peering server address");
        }
    }

    /// <summary>Returns why a root is not a certificate, or null.</summary>
    internal static string? ErrorOf(IReadOnlyList<string> roots)
    {
        try
        {
            foreach (string root in roots)
                X509Certificate2.CreateFromPem(root).Dispose();
            return null;
        }
        catch (CryptographicException malformed)
        {
            return malformed.Message;
        }
    }

    private static PeeringToken Read(byte[] bytes)
    {
        string[] roots = [], manual = [], addresses = [];
        string serverName = "", peerId = "", secret = "", protocol = "";
        var json = new GoJsonReader(bytes);
        for (bool isObject = json.BeginObject(); isObject && json.NextField(out string name);)
        {
            switch (name)
            {
                case "ca": roots = json.ReadStringList() ?? []; break;
                case "manualserveraddresses": manual = json.ReadStringList() ?? []; break;
                case "serveraddresses": addresses = json.ReadStringList() ?? []; break;
                case "servername": serverName = json.ReadString(); break;
                case "peerid": peerId = json.ReadString(); break;
                case "establishmentsecret": secret = json.ReadString(); break;
                case "protocol": protocol = json.ReadString(); break;
                default: json.SkipValue(); break;
            }
        }

        CheckAddresses(manual);
        CheckAddresses(addresses);
        string? refusal = ErrorOf(roots) is { } error ? $"peering token invalid CA: {error}"
            : manual.Length + addresses.Length == 0 ? "peering token server addresses value is empty"
            : serverName.Length == 0 ? "peering token server name value is empty"
            : peerId.Length == 0 ? "peering token peer ID value is empty"
            : protocol != IPeeringConnection.Protocol ? "this peering token was made by Consul: Praetor peers only with Praetor clusters"
            : null;
        return refusal is null && serverName.Split('.', 4) is ["server", var datacenter, "peering", var trustDomain]
            ? new PeeringToken(new PeerFacts { Datacenter = datacenter, TrustDomain = trustDomain, Roots = roots, Addresses = addresses }, manual, peerId, secret)
            : throw new PeeringException(refusal ?? "peering token server name value is not server.<datacenter>.peering.<trust domain>");
    }
}

/// <summary>A request about a peering is refused; the text is for clients.</summary>
public sealed class PeeringException(string message) : Exception(message)
{
    /// <summary>True if the acceptor does not know the secret of the token.</summary>
    public bool IsDenied { get; init; }
}
