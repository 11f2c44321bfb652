using Microsoft.Extensions.Logging;
using RaftLog.Server.Security;
using RaftLog.Server.Security.Authentication;

namespace RaftLog.Server.Configuration;

internal static class AuthenticationChecks
{
    private const string Administrator = "security.administrator";

    /// <summary>
    /// Returns the bootstrap administrator, or null if none is configured or nothing requires
    /// authentication.
    /// </summary>
    /// <exception cref="BrokerStartException">The file with the password cannot be read, or is empty.</exception>
    internal static Administrator? ReadAdministrator(BrokerOptions options, ILogger logger) =>
        options.Security.Administrator switch
        {
            _ when !AcceptsPasswords(options) => null,
            { Name: { } name, PasswordFile: { } file } => new(
                name,
                new ReloadedSecret($"{Administrator}.passwordFile", file, logger)
            ),
            { Name: { } name, Password: { } password } => new(name, password),
            _ => null,
        };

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
        {
            AddTokenErrors(options.Listeners[i], $"listeners.{i}.sasl", errors);
            KerberosKeys.AddErrors(options.Listeners[i].Sasl, $"listeners.{i}.sasl", errors);
        }

        OAuthChecks.AddGroupErrors(options, errors);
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

    private static void AddTokenErrors(ListenerOptions listener, string path, ConfigErrors errors)
    {
        var isOffered = listener.Sasl.Mechanisms.Contains(ListenerSaslMechanism.OAuthBearer);
        var reason = $"{path}.mechanisms has {(isOffered ? "" : "no ")}OAUTHBEARER";
        OAuthChecks.AddErrors(listener.Sasl.OAuth, $"{path}.oauth", isOffered, reason, errors);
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
