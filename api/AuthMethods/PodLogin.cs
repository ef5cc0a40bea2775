using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Jwt;
using Praetor.Core.State.Acl;
using Praetor.Runtime;

namespace Praetor.Api.AuthMethods;

/// <summary>The pod that a token was made for. Its login has put it into the metadata, which the token keeps in its description.</summary>
internal sealed record PodLogin(string Accessor, string Namespace, string Name, string Uid)
{
    private const string PodKey = "pod";
    private const string UidKey = "pod-uid";

    /// <summary>Returns the metadata of a login, from the user in a TokenReview.</summary>
    /// <exception cref="AuthRefusedException">Its token is not bound to a pod.</exception>
    public static Dictionary<string, string> MetaOf(JsonElement? user, string @namespace)
    {
        return new() { [PodKey] = $"{@namespace}/{Extra("pod-name")}", [UidKey] = Extra("pod-uid") };

        string Extra(string name) =>
            user.Member("extra").Member($"authentication.kubernetes.io/{name}")?.Elements().FirstOrDefault().AsText() is [_, ..] value
                ? value
                : throw new AuthRefusedException("lookup failed: service account jwt is not bound to a pod, which EndWithPod requires");
    }

    /// <summary>Null for a token without a pod.</summary>
    public static PodLogin? Of(AclToken token)
    {
        int start = token.Description.IndexOf('{', StringComparison.Ordinal);
        JsonElement? meta = start < 0 ? null : JsonObjects.Parse(Encoding.UTF8.GetBytes(token.Description[start..]));
        return meta.Member(PodKey).Text().Split('/') is [var @namespace, var name] && KubernetesMethod.IsObjectName(@namespace)
            && meta.Member(UidKey).Text() is [_, ..] uid
            ? new(token.AccessorId, @namespace, name, uid)
            : null;
    }
}
