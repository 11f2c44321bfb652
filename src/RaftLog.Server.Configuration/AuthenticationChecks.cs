using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;

namespace RaftLog.Server.Configuration;

/// <summary>Validates the authentication options.</summary>
internal static class AuthenticationChecks
{
    private const string Administrator = "security.administrator";

    /// <summary>
    /// Returns the bootstrap administrator's name and password, or null if none is configured or nothing requires
    /// authentication.
    /// </summary>
    /// <exception cref="BrokerStartException">The file with the password cannot be read, or is empty.</exception>
    internal static (string Name, string Password)? ReadAdministrator(BrokerOptions options)
    {
        if (options.Security.Administrator is not { Name: { } name } administrator || !AcceptsPasswords(options))
            return null;
        var password = administrator.PasswordFile is { } file
            ? SecretFile.Read($"{Administrator}.passwordFile", file)
            : administrator.Password;
        return string.IsNullOrEmpty(password)
            ? throw new BrokerStartException(
                $"{Administrator}.passwordFile: {administrator.PasswordFile} contains no password."
            )
            : (name, password);
    }

    internal static void AddErrors(BrokerOptions options, ConfigErrors errors)
    {
        var defaults = new ListenerSaslOptions();
        for (var i = 0; i < options.Listeners.Count; i++)
        {
            // An operator who sets SASL options expects authentication to be enforced.
            var (listener, isValid) = (
                options.Listeners[i],
                errors.IsValid($"listeners.{i}.security") && errors.IsValid($"listeners.{i}.sasl.mechanisms")
            );
            var isSet =
                listener.Sasl.SessionLifetime is not null
                || !listener.Sasl.Mechanisms.SequenceEqual(defaults.Mechanisms);
            if (isSet && isValid && !listener.Security.UsesSasl())
                errors.Add(
                    $"listeners.{i}.sasl",
                    "has no effect, because the listener does not use SASL; set security: saslTls or saslPlaintext"
                );
        }

        for (var i = 0; i < options.Listeners.Count; i++)
            AddTokenErrors(options.Listeners[i], $"listeners.{i}.sasl", errors);

        var (name, password, file) = (
            options.Security.Administrator.Name,
            options.Security.Administrator.Password,
            options.Security.Administrator.PasswordFile
        );
        if (password is not null && file is not null)
            errors.Add(
                $"{Administrator}.passwordFile",
                $"conflicts with {Administrator}.password; set only one of them"
            );
        if (name is not null && password is null && file is null)
            errors.Add($"{Administrator}.passwordFile", $"is required because {Administrator}.name is set");
        if (name is null && (password ?? file) is not null)
            errors.Add($"{Administrator}.name", "is required because a password is set");
    }

    /// <summary>The admin API also asks for a password when the authorizer denies anonymous clients.</summary>
    private static bool AcceptsPasswords(BrokerOptions options) =>
        AdminChecks.RequiresAuthentication(options) || options.Security.Authorizer == AuthorizerKind.Acl;

    /// <summary>
    /// Validates the OAuth settings. Issuer and audience are required, or tokens from any issuer or for another service
    /// would be accepted.
    /// </summary>
    private static void AddTokenErrors(ListenerOptions listener, string path, ConfigErrors errors)
    {
        var isOffered = listener.Sasl.Mechanisms.Contains(ListenerSaslMechanism.OAuthBearer);
        var oauth = listener.Sasl.OAuth;
        var isDiscovered =
            oauth.JwksFile is null && oauth.JwksUrl is null && (oauth.Issuer is null || KeyUrl.IsSafe(oauth.Issuer));
        ReadOnlySpan<(string Key, bool IsSet, bool IsRequired)> keys =
        [
            ("issuer", oauth.Issuer is not null, true),
            ("audience", oauth.Audience is not null, oauth.Audiences.Count == 0),
            ("audiences", oauth.Audiences.Count > 0, false),
            ("jwksFile", oauth.JwksFile is not null, oauth.JwksUrl is null && !isDiscovered),
            ("jwksUrl", oauth.JwksUrl is not null, false),
        ];
        foreach (var (key, isSet, isRequired) in keys)
        {
            var advice = key == "jwksFile" ? "; set it or jwksUrl, or use an https URL as the issuer" : "";
            if (isOffered && isRequired && !isSet)
                errors.Add($"{path}.oauth.{key}", $"is required because {path}.mechanisms has OAUTHBEARER{advice}");
            if (!isOffered && isSet)
                errors.Add($"{path}.oauth.{key}", $"has no effect, because {path}.mechanisms has no OAUTHBEARER");
        }

        if (isOffered && oauth.JwksUrl is not null && oauth.JwksFile is not null)
            errors.Add($"{path}.oauth.jwksUrl", $"conflicts with {path}.oauth.jwksFile; set only one of them");
        if (oauth.JwksUrl is { } url && !KeyUrl.IsSafe(url))
            errors.Add(
                $"{path}.oauth.jwksUrl",
                "must be an https URL without credentials (http is allowed only for localhost); an attacker who alters the response could authenticate as any user"
            );
    }

    internal static void AddWarnings(BrokerOptions options, List<string> warnings)
    {
        var hasAdministrator = options.Security.Administrator.Name is not null;
        if (!options.Listeners.Exists(static l => l.Security.UsesSasl()))
        {
            // An unused administrator is only a warning: operators enable SASL one listener at a time, and may
            // configure the administrator first.
            if (hasAdministrator && !AcceptsPasswords(options))
                warnings.Add(
                    $"{Administrator} has no effect, because no listener uses SASL; set a listener's security to saslTls or saslPlaintext"
                );
            return;
        }

        if (!hasAdministrator)
            warnings.Add($"{Administrator} is not set: only existing users can authenticate");
        if (PeerListener.AcceptsRemoteConnections(options) && !options.Cluster.Listener.Tls.IsOn)
            warnings.Add(
                "the connections between brokers are not encrypted, and carry SCRAM keys: an eavesdropper can authenticate as those users; set cluster.listener.tls"
            );
    }
}
