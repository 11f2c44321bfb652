namespace RaftLog.Server.Coordinators;

/// <summary>A record of an internal topic, read back. Whoever gets it may keep its bytes.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its value; null ends the key.</param>
/// <param name="TransactionOf">The producer whose transaction it belongs to; null for a record that counts by itself.</param>
internal readonly record struct LoadedRecord(byte[] Key, byte[]? Value, long? TransactionOf);
