global using System.CommandLine;
global using RaftLog.Client;
global using RaftLog.Primitives;
global using RaftLog.Protocol;
global using DisplayFormat = RaftLog.Server.DisplayFormat;
