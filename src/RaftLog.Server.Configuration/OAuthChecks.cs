using RaftLog.Server.Security.Authentication;

namespace RaftLog.Server.Configuration;

/// <summary>
/// Validates an <c>oauth</c> section. Issuer and audience are required, or tokens from any issuer or for another
/// service would be accepted.
/// </summary>
internal static class OAuthChecks
{
    /// <param name="path">The section's path.</param>
    /// <param name="isUsed">True if tokens are validated with this section.</param>
    /// <param name="reason">The reason that the section is used or unused, as a clause.</param>
    /// <param name="errors">Receives the errors.</param>
    internal static void AddErrors(
        ListenerOAuthOptions oauth,
        string path,
        bool isUsed,
        string reason,
        ConfigErrors errors
    )
    {
        var isDiscovered =
            oauth.JwksFile is null && oauth.JwksUrl is null && (oauth.Issuer is null || KeyUrl.IsSafe(oauth.Issuer));
        ReadOnlySpan<(string Key, bool IsSet, bool IsRequired)> keys =
        [
            ("issuer", oauth.Issuer is not null, true),
            ("audience", oauth.Audience is not null, oauth.Audiences.Count == 0),
            ("audiences", oauth.Audiences.Count > 0, false),
            ("jwksFile", oauth.JwksFile is not null, oauth.JwksUrl is null && !isDiscovered),
            ("jwksUrl", oauth.JwksUrl is not null, false),
            ("groupsClaim", oauth.GroupsClaim is not null, false),
            ("jwksTokenFile", oauth.JwksTokenFile is not null, false),
        ];
        foreach (var (key, isSet, isRequired) in keys)
        {
            var advice = key == "jwksFile" ? "; set it or jwksUrl, or use an https URL as the issuer" : "";
            if (isUsed && isRequired && !isSet)
                errors.Add($"{path}.{key}", $"is required because {reason}{advice}");
            if (!isUsed && isSet)
                errors.Add($"{path}.{key}", $"has no effect, because {reason}");
        }

        if (oauth.GroupsClaim is ['$', ..])
            errors.Add(
                $"{path}.groupsClaim",
                "is not a JsonPath; write the claim's name, such as groups or realm_access.roles"
            );
        if (isUsed && oauth.JwksUrl is not null && oauth.JwksFile is not null)
            errors.Add($"{path}.jwksUrl", $"conflicts with {path}.jwksFile; set only one of them");
        if (isUsed && oauth.JwksTokenFile is not null && oauth.JwksFile is not null)
            errors.Add($"{path}.jwksTokenFile", $"has no effect, because the keys come from {path}.jwksFile");
        if (oauth.JwksUrl is { } url && !KeyUrl.IsSafe(url))
            errors.Add(
                $"{path}.jwksUrl",
                "must be an https URL without credentials (http is allowed only for localhost); an attacker who alters the response could authenticate as any user"
            );
    }

    /// <summary>
    /// A section that ignores an issuer's groups, or its users' names, would let its tokens escape their deny ACLs.
    /// </summary>
    internal static void AddGroupErrors(BrokerOptions options, ConfigErrors errors)
    {
        var sections = options
            .Listeners.Select(static (listener, i) => (Path: $"listeners.{i}.sasl.oauth", listener.Sasl.OAuth))
            .Append((Path: AdminChecks.OAuth, options.Admin.OAuth))
            .Where(static each => each.OAuth.Issuer is not null);
        foreach (var issuer in sections.GroupBy(static each => each.OAuth.Issuer))
        {
            if (issuer.FirstOrDefault(static each => each.OAuth.GroupsClaim is not null).Path is not { } other)
                continue;
            foreach (var (path, _) in issuer.Where(static each => each.OAuth.GroupsClaim is null))
                errors.Add($"{path}.groupsClaim", $"is required because {other} reads the groups of the same issuer");

            // The admin endpoint comes last. Listeners may differ on purpose, as for services and people.
            if (
                issuer.ToList() is [var first, .., (AdminChecks.OAuth, { NameClaim: "sub" })]
                && issuer.SkipLast(1).All(static each => each.OAuth.NameClaim != "sub")
            )
                errors.Add(
                    $"{AdminChecks.OAuth}.nameClaim",
                    $"is sub, so a user would have another name here, and escape its deny ACLs; set it to {first.OAuth.NameClaim}, as in {first.Path}"
                );
        }
    }
}
