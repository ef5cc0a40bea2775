using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.Http.Acl;

/// <summary>A right as clients ask about it (acl 5.8).</summary>
internal sealed class Question
{
    /// <summary>Such as <c>key</c>.</summary>
    public string Resource { get; private set; } = "";

    /// <summary>Name of the resource.</summary>
    public string Segment { get; private set; } = "";

    /// <summary><c>read</c>, <c>list</c>, <c>write</c> or <c>write-prefix</c>.</summary>
    public string Access { get; private set; } = "";

    /// <summary>Reads a field of a request body.</summary>
    /// <exception cref="GoJsonException">The body is malformed, or a question has no such field.</exception>
    public void Read(string field, ref GoJsonReader json)
    {
        switch (field)
        {
            case "resource": Resource = json.ReadString(Resource); break;
            case "segment": Segment = json.ReadString(Segment); break;
            case "access": Access = json.ReadString(Access); break;
            default: json.UnknownField(); break;
        }
    }

    /// <summary>Returns the right. False with the refusal if there is no such right.</summary>
    public bool TryRight(out AclRight right, out string? refusal)
    {
        right = default;
        refusal = null;
        if (!AclWords.TryResource(Resource, out AclResource resource))
            refusal = $"Invalid ACL resource requested: {GoQuote.Quote(Resource)}";
        else if ((Resource, Access) is ("key", "write-prefix"))
            right = new AclRight(resource, AclLevel.Write, Segment, AclScope.Tree);
        else if (Access is "read" or "write" || (Resource, Access) is ("key", "list"))
            right = new AclRight(resource, Access switch { "read" => AclLevel.Read, "list" => AclLevel.List, _ => AclLevel.Write }, Segment);
        else
            refusal = $"Invalid access level for {Resource} resource: {Access}";
        return refusal is null;
    }
}
