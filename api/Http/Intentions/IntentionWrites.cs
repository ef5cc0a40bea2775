using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Http.Intentions;

/// <summary>Writes single intentions into the entries of their destinations (mesh 2.2). Stateless.</summary>
internal static class IntentionWrites
{
    /// <summary>The answer to callers without the right. It does not name the right (acl 7).</summary>
    public const string Denied = "Permission denied";

    /// <summary>PUT exact. The namespaces of the names are ignored.</summary>
    public static async ValueTask PutAsync(ApiRequest request)
    {
        if (await NamesAsync(request).ConfigureAwait(false) is not var (source, destination)
            || await BodyAsync(request).ConfigureAwait(false) is not { } body
            || !await MayWriteAsync(request, destination).ConfigureAwait(false))
            return;
        if (await ApplyAsync(request, root => IntentionEdits.Put(root, body.Named(source, destination))).ConfigureAwait(false))
            await request.RespondTrueAsync().ConfigureAwait(false);
    }

    /// <summary>DELETE exact. The namespaces of the names are ignored.</summary>
    public static async ValueTask DeleteAsync(ApiRequest request)
    {
        if (await NamesAsync(request).ConfigureAwait(false) is var (source, destination)
            && await MayWriteAsync(request, destination).ConfigureAwait(false)
            && await ApplyAsync(request, root => IntentionEdits.Remove(root, source, destination)).ConfigureAwait(false))
            await request.RespondTrueAsync().ConfigureAwait(false);
    }

    /// <summary>Reads the body. Answers if it is malformed or names a peer, and returns null.</summary>
    public static async ValueTask<Intention?> BodyAsync(ApiRequest request, string errorPrefix = "Request decode failed", int refusedStatus = 400)
    {
        (bool isRead, Intention body) = await JsonBody.ReadAsync(request, errorPrefix, Read, refusedStatus).ConfigureAwait(false);
        if (isRead && body.SourcePeer.Length == 0)
            return body;
        if (isRead)
            await request.RespondErrorAsync(500, "SourcePeer field is not supported on this endpoint. Use config entries instead").ConfigureAwait(false);
        return null;
    }

    /// <summary>Answers callers who may not write the intentions of a destination, and returns false.</summary>
    public static async ValueTask<bool> MayWriteAsync(ApiRequest request, string destination)
    {
        if (request.May(new AclRight(AclResource.Intention, AclLevel.Write, destination), out Refusal refusal))
            return true;
        await request.RefuseAsync(refusal with { Text = Denied }).ConfigureAwait(false);
        return false;
    }

    /// <summary>Writes an edit. Answers if it is refused, and returns false.</summary>
    public static async ValueTask<bool> ApplyAsync(ApiRequest request, Func<StateRoot, IntentionEdit> edit)
    {
        CommandResult result = await request.Services.Entries.ApplyAsync(root => ChangeOf(edit(root)), request.Caller).ConfigureAwait(false);
        if (result.Outcome != CommandOutcome.Refused)
            return true;
        await request.RespondErrorAsync(500, result.Refusal!).ConfigureAwait(false);
        return false;
    }

    private static Intention Read(ref GoJsonReader json)
    {
        var reader = new DocumentReader(DocumentSource.StrictBody);
        Intention body = Intention.Read(json.ReadAny(), reader);
        return reader.Fields is [var first, ..] ? throw new GoJsonException(first.Text) { UnknownField = first.UnknownKey } : body;
    }

    private static async ValueTask<(string Source, string Destination)?> NamesAsync(ApiRequest request)
    {
        if (IntentionName.TryRead(request, "source", out IntentionName? source, out Refusal refusal) && IntentionName.TryRead(request, "destination", out IntentionName? destination, out refusal))
            return (source.Name, destination.Name);
        await request.RefuseAsync(refusal).ConfigureAwait(false);
        return null;
    }

    private static EntryChange ChangeOf(IntentionEdit edit) => edit switch
    {
        { Refusal: { } refusal } => EntryChange.Refuse(refusal),
        { Command: { } command } => EntryChange.Set(command),
        { Entry: null } => EntryChange.None,
        { Entry.Sources: null } => EntryChange.Delete(ServiceIntentions.Description, edit.Entry.Name),
        _ => EntryChange.Set(edit.Entry),
    };
}
