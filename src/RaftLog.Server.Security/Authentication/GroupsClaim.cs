using System.Collections.Immutable;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Security.Authentication;

/// <summary>Reads a user's groups from the claim that <c>oauth.groupsClaim</c> names. Thread-safe.</summary>
internal sealed class GroupsClaim(string name, ILogger logger)
{
    private volatile bool _wasFound;
    private volatile bool _hasWarnedOfList;

    /// <summary>A token whose groups are unknown is rejected, because it would escape their deny ACLs.</summary>
    /// <returns>The groups' principals, or the reason to reject the token.</returns>
    internal (ImmutableArray<string> Groups, string? Problem) Read(JsonWebToken token, string user)
    {
        try
        {
            return Decode(token, user);
        }
        catch (InvalidOperationException)
        {
            return ([], $"its token's claim {name} is not valid Unicode");
        }
    }

    /// <exception cref="InvalidOperationException">A nested string has half of a surrogate pair.</exception>
    private (ImmutableArray<string> Groups, string? Problem) Decode(JsonWebToken token, string user)
    {
        var values = ValuesAt(JsonElement.Parse(Base64UrlEncoder.DecodeBytes(token.EncodedPayload)), name);
        List<JsonElement> items =
        [
            .. values.SelectMany(static value =>
                value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : new[] { value }
            ),
        ];
        if (items.Exists(static item => item.ValueKind != JsonValueKind.String))
            return ([], $"its token's claim {name} is neither a name nor a list of names");
        if (IsOnlyReferenced(token))
            return (
                [],
                $"its token only refers to the claim {name}; make the issuer list just the groups of this application"
            );
        WarnOfWrongSetting(token, user, values);
        var principals = items.Select(static item => StandardAcl.GroupPrefix + item.GetString());
        return ([.. principals.Distinct().Order(StringComparer.Ordinal)], null);
    }

    /// <summary>A name in the path may contain dots itself, as a URL or a client id does.</summary>
    private static List<JsonElement> ValuesAt(JsonElement parent, string path)
    {
        if (parent.ValueKind != JsonValueKind.Object)
            return [default]; // which is no name, so the token is rejected
        if (parent.TryGetProperty(path, out var value))
            return [value];
        return
        [
            .. parent
                .EnumerateObject()
                .Where(each => path.StartsWith(each.Name + ".", StringComparison.Ordinal))
                .SelectMany(each => ValuesAt(each.Value, path[(each.Name.Length + 1)..])),
        ];
    }

    /// <summary>OpenID Connect Core §5.6.2. Microsoft Entra ID does this for a user with over 200 groups.</summary>
    private bool IsOnlyReferenced(JsonWebToken token) =>
        (
            token.TryGetPayloadValue<JsonElement>("_claim_names", out var distributed)
            && distributed.ValueKind == JsonValueKind.Object
            && distributed.TryGetProperty(name, out _)
        ) || (name == "groups" && token.TryGetClaim("hasgroups", out _));

    /// <summary>These signs reject no token: issuers omit an empty claim, and a name may have any character.</summary>
    private void WarnOfWrongSetting(JsonWebToken token, string user, List<JsonElement> values)
    {
        if (values.Count > 0)
            _wasFound = true;
        if (!_wasFound)
        {
            var claims = token.Claims.Select(static claim => LoggedId.Of(claim.Type)).Distinct();
            AuthenticationLog.GroupsMissing(logger, LoggedId.Of(user), name, string.Join(", ", claims));
        }

        if (
            !_hasWarnedOfList
            && values is [{ ValueKind: JsonValueKind.String } only]
            && only.GetString() is { } text
            && text.AsSpan().ContainsAny(',', ' ')
        )
        {
            _hasWarnedOfList = true;
            AuthenticationLog.GroupsNotSplit(logger, name, LoggedId.Of(user), LoggedId.Of(text));
        }
    }
}
