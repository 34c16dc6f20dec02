# Unless this file is in HOME, Ray asks for cloud metadata even with its usage statistics off.
{}
