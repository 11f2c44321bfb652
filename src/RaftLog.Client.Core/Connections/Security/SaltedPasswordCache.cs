using System.Security.Cryptography;
using System.Text;

namespace RaftLog.Client.Connections.Security;

/// <summary>
/// Keeps a client's last SCRAM SaltedPassword, as RFC 5802 §5.1 allows. All brokers send the same salt, so PBKDF2 runs
/// once for the client instead of once for each connection. Thread-safe.
/// </summary>
internal sealed class SaltedPasswordCache
{
    private readonly Lock _lock = new();
    private (HashAlgorithmName Hash, string Password, string Salt, int Iterations) _input;
    private byte[] _salted = [];

    internal ReadOnlyMemory<byte> Get(HashAlgorithmName hash, string password, byte[] salt, int iterations)
    {
        var input = (hash, password, Convert.ToBase64String(salt), iterations);

        // Connections that open together wait for one derivation.
        lock (_lock)
        {
            if (input != _input)
            {
                _salted = ScramKeyDerivation.SaltPassword(hash, Encoding.UTF8.GetBytes(password), salt, iterations);
                _input = input;
            }

            return _salted;
        }
    }
}
